import { differsByCaller } from "../../model/here.ts";
import { withoutItems } from "../../model/job-fields/items-from.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { EarlierStep } from "./earlier-steps.ts";

/** Fields that do not affect what a completed step has produced. Any other field does. */
const NEUTRAL: ReadonlySet<string> = new Set([
  ...["resources", "tmpBytes", "shmBytes", "outputKeepBytes", "givenLimits", "reserve"],
  ...["timeoutMillis", "startTimeoutMillis", "pendingTimeoutMillis", "killGraceMillis"],
  ...["flowTimeoutMillis", "submittedMemoryBytes", "concurrency"],
  ...["retries", "onLost", "once"],
  ...["require", "prefer", "placement", "priority"],
  ...["labels", "notify", "description", "held"],
]);

/** These are compared with the flow's graph, which a rerun of the job alone does not change. */
const GRAPH_FIELDS: ReadonlySet<string> = new Set(["after", "allowFailure", "isFinally"]);

/** Maps dependencies on jobs outside the flow to the runs that they now stand for. */
type Resolve = (outside: readonly Dependency[]) => readonly Dependency[];

/** The fields, as a flow file names them, in which `wanted` differs from the step's latest work. */
export function stepChanges(
  step: EarlierStep,
  wanted: JobSpec,
  resolve: Resolve,
): readonly string[] {
  const { definition, job, settled, isWhole } = step;
  // The failed elements are rerun from the step's own job.
  const own = job === undefined || step.status === "completed" ? [] : [job];
  const done = [...settled.jobs, ...own];
  const changes = new Set(done.flatMap(({ spec }) => fieldChanges(specOf(spec), wanted)));
  const [before, now] = [definition?.array, wanted.array];
  const hasOtherIndexes = isWhole && `${before?.only ?? ""}` !== `${now?.only ?? ""}`;
  if (before && (hasOtherIndexes || before.itemsFrom !== now?.itemsFrom)) changes.add("array");
  if (hasOtherDependencies(step, wanted, resolve)) changes.add("after");
  if (step.allowFailure !== wanted.allowFailure) changes.add("allow_failure");
  if (step.isFinally !== wanted.isFinally) changes.add("finally");
  return [...changes];
}

export function fieldChanges(before: JobSpec, after: JobSpec): readonly string[] {
  const [one, other] = [comparable(before), comparable(after)];
  const isWritten = (name: string): boolean => !differsByCaller(before, after, name);
  return Object.entries(JOB_FIELDS).flatMap(([field, row]) => {
    const key = field as keyof JobSpec;
    if (NEUTRAL.has(key) || GRAPH_FIELDS.has(key) || Bun.deepEquals(one[key], other[key]))
      return [];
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

function hasOtherDependencies(step: EarlierStep, wanted: JobSpec, resolve: Resolve): boolean {
  const edges = new Map(step.after.map(({ job, when }) => [job, when]));
  const inside = wanted.after.filter(({ job, when }) => edges.get(job) === when);
  if (inside.length < edges.size) return true;
  const outside = (after: readonly Dependency[]): string => {
    const ids = resolve(after.filter(({ job }) => !edges.has(job))).map(({ job }) => job);
    return ids.sort().join();
  };
  return outside(step.definition?.after ?? []) !== outside(wanted.after);
}
