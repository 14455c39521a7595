import type { Client } from "../../engine/client/client.ts";
import { tryParseJson } from "../../engine/lib/try-parse-json.ts";
import { type JobId, mintJobId } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";
import { definitionOf } from "../../engine/records/definition.ts";
import type { Invocation } from "../cli/invocation.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { changeCommand } from "./select/change-jobs.ts";
import { FINISHED_STATES } from "./select/job-states.ts";
import { parseSpec } from "./submit/spec-file.ts";

export const rerun = changeCommand({
  name: "rerun",
  summary: "Rerun jobs, optionally with changes, and print the new ids",
  operation: "Jobs.RerunJob",
  examples: [
    "nl rerun 01j9xk5a",
    "nl rerun --failed --since 1d",
    "nl rerun --failed -l batch=7 --set resources.memory=2Gi --set retries=3",
    "nl rerun 01j9xk5a --failed",
  ],
  args: {
    set: {
      type: "string",
      valueHint: "FIELD=VALUE",
      description: "Override a field of the job file; may be repeated",
    },
    failed: {
      type: "boolean",
      description:
        "Rerun only failed jobs not yet rerun; in an array, elements that did not complete",
    },
  },
  repeat: ["set"],
  selecting: ["failed"],
  selects: (invocation) => (invocation.isSet("failed") ? { deadLetters: true } : {}),
  states: FINISHED_STATES,
  inOrder: true,
  call: async (client, jobId, { invocation }) =>
    client.rerunJob({
      jobId,
      newJobId: newId(),
      onlyFailed: invocation.isSet("failed"),
      spec: await changed(client, jobId, invocation),
    }),
  record: ({ jobId: id }) => ({ id }),
  word: () => "submitted",
});

export const newId = (): JobId => mintJobId((n) => bunRandom().below(n));

/** Returns null if the job is unchanged. */
async function changed(
  client: Client,
  jobId: string,
  invocation: Invocation,
): Promise<JobSpec | null> {
  const changes = invocation.list("set");
  if (changes.length === 0) return null;
  const { job } = orFail(await client.getJob(jobId));
  const fields = job?.spec === undefined ? {} : definitionOf(job.spec);
  return parseSpec(changes.reduce(withChange, fields), () => null);
}

type Fields = Readonly<Record<string, unknown>>;

/** Fields whose values are always strings, also when nested: `env.N=1` acts like `-e N=1`. */
const TEXTS: ReadonlySet<string> = new Set(["name", "image", "user", "concurrency", "umask"]);
const NAMED_TEXTS: ReadonlySet<string> = new Set(["env", "labels", "require", "prefer", "reserve"]);

/** `resources.memory=2Gi`: values are read as in a job file. */
export function withChange(fields: Fields, change: string): Fields {
  const equals = change.indexOf("=");
  if (equals <= 0) throw new UsageError(`"${change}" is not FIELD=VALUE`, "--set priority=90");
  const [field = "", ...names] = change.slice(0, equals).split(".");
  const value = change.slice(equals + 1);
  if (names.length > 0 && NAMED_TEXTS.has(field)) {
    // A key may contain dots.
    return changedAt(
      { ...fields, [field]: asMapping(fields[field]) },
      [field, names.join(".")],
      value,
    );
  }
  return changedAt(fields, [field, ...names], TEXTS.has(field) ? value : readValue(value));
}

/** `require`, `prefer` and `reserve` are stored as lists of `KEY=VALUE`. */
function asMapping(value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  const pairs = value.map((item) => String(item).split("="));
  return Object.fromEntries(pairs.map(([key, ...rest]) => [key, rest.join("=")]));
}

function changedAt(fields: Fields, path: readonly string[], value: unknown): Fields {
  const [name = "", ...rest] = path;
  // `command` and `run` are alternatives, so setting one removes the other.
  const { [name === "run" ? "command" : name === "command" ? "run" : ""]: _, ...kept } = fields;
  if (rest.length === 0) return { ...kept, [name]: value };
  const inner = fields[name];
  const mapping = typeof inner === "object" && inner !== null ? { ...inner } : {};
  return { ...kept, [name]: changedAt(mapping, rest, value) };
}

function readValue(text: string): unknown {
  const value = tryParseJson(text);
  return value === undefined ? text : value;
}
