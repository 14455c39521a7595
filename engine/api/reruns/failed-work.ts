import type { Remainder } from "../../../proto/gen/nl/v1/jobs.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { jobSources, unmetSources } from "../../scheduler/inputs/job-inputs.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { type StepOutcome, stepOf, unmetDependencies } from "../../state/lineage/flow-outcome.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { remainingSteps } from "../../state/lineage/remaining-steps.ts";
import { wouldRunTwice } from "./live-work.ts";

/** Whether `--failed` has nothing to run for a job or an element. */
export function isRepaired(view: ClusterView, job: Job): boolean {
  const runs = repairedRuns(view, job);
  if (job.links?.array) return runs.elementState(job.links.index) === "completed";
  if (runs.state === "completed") return true;
  const hasFailed = failureTest(view, job);
  const own = specOf(job.spec).array?.only ?? [];
  return !!runs.shape?.count && !own.some(hasFailed) && !runs.indexes.some(hasFailed);
}

/**
 * The elements whose latest run did not complete. For a partial rerun, only its own while it has
 * any, so that the runs of one array can be repaired together.
 */
export function failedIndexes(view: ClusterView, job: Job): readonly number[] {
  const hasFailed = failureTest(view, job);
  const selected = (specOf(job.spec).array?.only ?? []).filter(hasFailed);
  return selected.length > 0 ? selected : repairedRuns(view, job).indexes.filter(hasFailed);
}

/** Returns, for an element's index, the rerun that has yet to finish that element. */
export function repeatingRun(view: ClusterView, job: Job): (index: number) => Job | undefined {
  const runs = repairedRuns(view, job);
  return (index) => {
    const run = runs.runWith(index).job;
    if (run === undefined || !wouldRunTwice(run)) return undefined;
    return wouldRunTwice(view.element(run.id, index) ?? run) ? run : undefined;
  };
}

function failureTest(view: ClusterView, job: Job): (index: number) => boolean {
  const runs = repairedRuns(view, job);
  const own = memberOf(view, job.id);
  return (index) => {
    // An unfinished run may still complete it, so only what this job did counts.
    const latest = runs.runWith(index);
    const run = isJobFinished(latest) || runs.elementState(index) === "completed" ? latest : own;
    const state = runs.elementState(index, run);
    return isJobFinished(run) ? state !== "completed" : state === "failed" || state === "cancelled";
  };
}

/** What is left to do if a rerun of this job completes. `only` is empty for a full rerun. */
export function remainderAfter(
  view: ClusterView,
  job: Job,
  only: readonly number[],
): Omit<Remainder, "unmet"> {
  const isIgnored = only.length > 0 && amendsReplacedRun(view, job);
  const elements =
    only.length === 0 || isIgnored ? 0 : otherFailures(repairedRuns(view, job), only);
  const found = stepOf(view, job);
  if (found === undefined) return { flowId: "", steps: [], outOfDate: [], elements };
  const { name } = found.step;
  const others = found.steps.filter(({ rerun }) => rerun?.lineage.latest().mayComplete);
  const rerunning = new Set([name, ...others.map((step) => step.name)]);
  if (isIgnored) rerunning.delete(name);
  const { steps, outOfDate } = remainingSteps(found.steps, rerunning);
  // The elements that it keeps stay as they are.
  const staysOpen = elements > 0 || (only.length > 0 && found.step.outOfDate.length > 0);
  const open = new Set(staysOpen ? [...steps, name] : steps);
  const inOrder = found.steps.flatMap((step) => (open.has(step.name) ? step.name : []));
  return { flowId: found.flow.id, steps: inOrder, outOfDate, elements };
}

/** Whether the newest rerun has items that a complete later run has replaced, so no job uses it. */
function amendsReplacedRun(view: ClusterView, job: Job): boolean {
  const { lineage } = memberOf(view, job.id);
  const latest = lineage.latest();
  return latest.isComplete && latest.full !== lineage.runs.at(-1)?.siblings[0];
}

/** The generation that a partial rerun of this job would amend. */
function repairedRuns(view: ClusterView, job: Job): Generation {
  const own = memberOf(view, job.id);
  return own.lineage.repairedBy(own);
}

function otherFailures(runs: Generation, only: readonly number[]): number {
  if (!isJobFinished(runs.full)) return 0;
  const awaited = runs.jobs.flatMap((job) =>
    isJobFinished(job) ? [] : (specOf(job.spec).array?.only ?? []),
  );
  const covered = [...new Set([...only, ...awaited])].filter(
    (index) => runs.elementState(index) !== "completed",
  );
  const { total, completed } = runs.progress;
  return Math.max(0, total - completed - covered.length);
}

/**
 * The dependencies whose success a rerun with this `after` list needs, and goes without. They make
 * it forced. The work of a forced step is no success.
 */
export function unmetConditions(
  view: ClusterView,
  job: Job,
  after: readonly Dependency[],
): string[] {
  const { step, steps = [] } = stepOf(view, job) ?? {};
  const sources = jobSources(view, job, after);
  const received = new Map(sources.map(({ named, runs }) => [named.lineage.first.id, runs]));
  const isUnmet = ({ own, wasForced, rerun }: StepOutcome): boolean => {
    const runs = received.get(own.lineage.first.id);
    if (!runs?.mayComplete || (wasForced && rerun === undefined)) return true;
    return runs.sources.some(({ cause }) => cause === "forced");
  };
  // Only the graph shows whether a skipped step was needed.
  const inside = step ? unmetDependencies(step, steps).filter(isUnmet) : [];
  const inGraph = new Set(steps.map(({ own }) => own.lineage.first.id));
  const outside = sources.filter(({ named }) => !inGraph.has(named.lineage.first.id));
  return [...inside.map(({ name }) => name), ...unmetSources(view, job, outside)];
}
