import { isUtf8 } from "node:buffer";
import type { Client } from "../../engine/client/client.ts";
import { isJson } from "../../engine/lib/try-parse-json.ts";
import { resultName } from "../../engine/model/artifact-paths.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { command, valueFlag } from "../cli/command.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { printNotes } from "../jobs/notes/report-end.ts";
import { resolveStep, STEP_ARGS } from "../jobs/select/resolve-step.ts";
import { noteNewerRun } from "./note-newer-run.ts";

const BYTES_MAX = 64 * 1024;

export const result = command({
  name: "result",
  summary: "Print the result of a job",
  operation: "Jobs.ReadArtifacts",
  examples: [
    "nl result 01j9xk5a",
    "nl result 01j9xk5a | jq .rows",
    "nl result --flow etl --name merge",
  ],
  args: {
    ...STEP_ARGS,
    name: valueFlag("NAME", "Name of the job, instead of ID"),
  },
  positionals: { name: "ID", min: 1, max: 1, orFlags: ["name"] },
  run: usingClient(async (client, { invocation, world }) => {
    const name = invocation.text("name");
    if (name !== null && invocation.positionals.length > 0) {
      throw new UsageError("an id cannot be combined with --name", "use one of them");
    }
    const { id } = await resolveStep(client, name ?? invocation.first(), invocation);
    const { job } = orFail(await client.getJob(id));
    noteNewerRun(job, world);
    const path = job?.spec === undefined ? "" : resultName(job.spec);
    if (job === undefined || path === "")
      throw failure("has no result", "set result in the job file: nl help flows");
    if (job.array === "" && job.spec?.array !== undefined) {
      const [index = 0] = job.spec.array.only;
      throw failure("is an array: each element has its own result", `nl result ${job.id}/${index}`);
    }
    if (job.finishedAt > 0) await printNotes(job, { client, world });
    const json = await readResult(client, { jobId: job.id, path }, world);
    world.out(job.spec?.resultFormat === "text" ? `${JSON.parse(json)}\n` : json);
    return 0;
  }),
});

/** Returns the result with a trailing newline. */
async function readResult(
  client: Client,
  { jobId, path }: { readonly jobId: string; readonly path: string },
  { interrupted }: World,
): Promise<string> {
  const hint = `nl cp ${jobId}:${path} .`;
  const parts: Uint8Array[] = [];
  const request = { jobId, attempt: 0, path, list: false };
  for await (const chunk of client.readArtifacts(request, interrupted)) {
    const { sizeBytes, data } = orFail(chunk);
    if (sizeBytes > BYTES_MAX) throw failure("has a result larger than 64 KiB", hint);
    parts.push(data);
  }
  const bytes = Buffer.concat(parts);
  if (!isUtf8(bytes)) throw failure("wrote a result that is not UTF-8", hint);
  const written = bytes.toString("utf8");
  if (!isJson(written)) throw failure("wrote a result that is not JSON", hint);
  // In JSON a carriage return is only whitespace, and escaping it would make the text invalid.
  const text = written.replaceAll("\r", "");
  return text.endsWith("\n") ? text : `${text}\n`;
}

const failure = (what: string, hint: string): NlFailure =>
  new NlFailure(nlError("wrong_state", `the job ${what}`, hint));
