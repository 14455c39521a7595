import { fieldChanges } from "../../model/job-fields/same-work.ts";
import type { Dependency, JobSpec } from "../../model/job-spec.ts";
import { withFormerFields } from "../../schedules/model-definition.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { EarlierStep } from "./earlier-steps.ts";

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
  const changes = new Set(
    done.flatMap(({ spec }) => fieldChanges(withFormerFields(specOf(spec), wanted), wanted)),
  );
  const [before, now] = [definition?.array, wanted.array];
  const hasOtherIndexes = isWhole && `${before?.only ?? ""}` !== `${now?.only ?? ""}`;
  if (before && (hasOtherIndexes || before.itemsFrom !== now?.itemsFrom)) changes.add("array");
  if (hasOtherDependencies(step, wanted, resolve)) changes.add("after");
  if (step.allowFailure !== wanted.allowFailure) changes.add("allow_failure");
  if (step.isFinally !== wanted.isFinally) changes.add("finally");
  return [...changes];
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
