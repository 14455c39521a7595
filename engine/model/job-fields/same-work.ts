import { isDeepEqual } from "../../lib/collections/is-deep-equal.ts";
import type { JobSpec } from "../job-spec.ts";
import { differsByCaller } from "../jobs/here.ts";
import { withoutItems } from "./items-from.ts";
import { JOB_FIELDS } from "./job-fields.ts";

/**
 * The fields in which two specs do different work, as a flow file names them. Apply calls it from
 * `OUTCOMES_LEVEL` on, so its answer for a released field is frozen. `after`, `allow_failure` and
 * `finally` do not count here: callers compare them with the flow's graph.
 */
export function fieldChanges(before: JobSpec, after: JobSpec): readonly string[] {
  const [one, other] = [comparable(before), comparable(after)];
  const isWritten = (name: string): boolean => !differsByCaller(before, after, name);
  return Object.entries(JOB_FIELDS).flatMap(([field, row]) => {
    const key = field as keyof JobSpec;
    if (!row.changesWork || isDeepEqual(one[key], other[key])) return [];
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
