import { isDeepEqual } from "../../lib/collections/is-deep-equal.ts";
import type { JobSpec } from "../job-spec.ts";
import { differsByCaller } from "../jobs/here.ts";
import { withoutItems } from "./items-from.ts";
import { JOB_FIELDS } from "./job-fields.ts";

/** Fields that do not affect what a completed step has produced. Any other field does. */
const NEUTRAL: ReadonlySet<string> = new Set([
  ...["resources", "tmpBytes", "shmBytes", "outputKeepBytes", "givenLimits", "reserve"],
  ...["timeoutMillis", "startTimeoutMillis", "pendingTimeoutMillis", "killGraceMillis"],
  ...["flowTimeoutMillis", "submittedMemoryBytes", "concurrency"],
  ...["retries", "onLost", "isOnLostExplicit", "once", "resumes"],
  ...["require", "prefer", "placement", "priority"],
  ...["labels", "notify", "description", "held"],
  ...["lacksInput", "skipUnsuited", "mayLackArtifacts", "multilineCursor", "mergesInputs"],
  ...["oversubscribe", "mailto", "killMode", "callerEnv"],
]);

/** These are compared with the flow's graph, which a rerun of the job alone does not change. */
const GRAPH_FIELDS: ReadonlySet<string> = new Set(["after", "allowFailure", "isFinally"]);

/**
 * The fields in which two specs do different work, as a flow file names them. Apply calls it from
 * `OUTCOMES_LEVEL` on, so its answer for a released field is frozen.
 */
export function fieldChanges(before: JobSpec, after: JobSpec): readonly string[] {
  const [one, other] = [comparable(before), comparable(after)];
  const isWritten = (name: string): boolean => !differsByCaller(before, after, name);
  return Object.entries(JOB_FIELDS).flatMap(([field, row]) => {
    const key = field as keyof JobSpec;
    if (NEUTRAL.has(key) || GRAPH_FIELDS.has(key) || isDeepEqual(one[key], other[key])) return [];
    if (key === "umask" && !isWritten(key)) return [];
    if (key !== "env") return ("name" in row && row.name) || key;
    return Object.keys({ ...before.env, ...after.env })
      .filter((name) => before.env[name] !== after.env[name] && isWritten(name))
      .map((name) => `env.${name}`);
  });
}

function comparable(spec: JobSpec): { readonly [Key in keyof JobSpec]: unknown } {
  const array = spec.array && {
    ...withoutItems(spec.array),
    only: undefined,
    maxParallel: undefined,
    maxFailures: undefined,
    itemsFrom: spec.array.itemsFrom !== undefined,
    // The labels select the elements of such an array.
    allNodes: spec.array.allNodes && spec.require,
  };
  return { ...spec, array, upload: spec.upload !== "" };
}
