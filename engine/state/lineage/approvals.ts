import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../jobs/spec-of.ts";
import { memberOf } from "./find-lineage.ts";
import { followedSteps, type StepOutcome, stepOf } from "./flow-outcome.ts";
import { currentFlow } from "./latest-runs.ts";
import { hasMissed, newWork } from "./out-of-date.ts";
import { isRecomputation, type Run } from "./run.ts";

/** An approval that was given for earlier work of the step `becauseOf`. */
export type OldApproval = {
  readonly gate: string;
  /** Null if that cannot be checked, because the record of the flow has been deleted. */
  readonly becauseOf: string | null;
};

const hasApprovals = new WeakMap<object, boolean>();

/**
 * The first approval that is out of date, among the steps at these positions and before them. A job
 * that is only being submitted can count on unfinished reruns, because its start is checked too.
 */
export function oldApprovalAt(
  view: ClusterView,
  steps: readonly StepOutcome[],
  {
    positions,
    isStarting,
  }: { readonly positions: readonly number[]; readonly isStarting: boolean },
): OldApproval | null {
  const required = new Set(positions);
  // A set's iterator also visits what is added meanwhile.
  for (const position of required) {
    const { name, after, outOfDate, settled, status, rerun } = steps[position] as StepOutcome;
    const [becauseOf] = outOfDate;
    // Nothing before a current step is out of date.
    if (becauseOf === undefined || (rerun !== undefined && !isStarting)) continue;
    const { job, id } = settled.full;
    const isGate = job ? job.approval !== undefined : view.expired(id)?.isGated === true;
    if (isGate && status === "completed") return { gate: name, becauseOf };
    for (const before of [...after.success, ...after.not_failed]) required.add(before);
  }
  return null;
}

/** The out-of-date approval that a step's job, or a new rerun of it, would start behind. */
export function oldApprovalBefore(
  view: ClusterView,
  job: Job,
  { isRerun = false } = {},
): OldApproval | null {
  const members = currentFlow(view, job)?.jobs;
  if (members === undefined) return uncheckedApproval(view, job, isRerun);
  // The scheduler calls this for every step, and most flows have no approval.
  const needsApproval = (one: Job | undefined): boolean => !one || specOf(one.spec).approve !== "";
  const isGated = hasApprovals.getOrInsertComputed(members, () =>
    members.some(({ jobId }) => needsApproval(view.jobs.get(jobId))),
  );
  const found = isGated ? stepOf(view, job) : undefined;
  if (found === undefined) return null;
  const run = memberOf(view, job.id);
  if (isRecomputation(run) && !isRerun) return null;
  const { success, not_failed } = found.step.after;
  // Its own approval was given before it had to wait for a slot.
  const isApproved = run.job?.approval?.decision === "approved" && !isRerun;
  const missed = (isApproved ? followedSteps(found.step, found.steps) : [])
    .map((position) => found.steps[position] as StepOutcome)
    .find(({ own }) => hasMissed([run], newWork(own.lineage, isJobFinished)));
  if (missed !== undefined) return { gate: found.step.name, becauseOf: missed.name };
  const positions = [...success, ...not_failed];
  const old = oldApprovalAt(view, found.steps, { positions, isStarting: !isRerun });
  return old ?? (isRerun ? null : lapsedApproval(found.steps, positions));
}

/** For the rerun of a step that has lost its flow: an approval before it, or a deleted job that may hide one. */
function uncheckedApproval(view: ClusterView, job: Job, isNewRerun: boolean): OldApproval | null {
  if (job.links === null) return null;
  const run = memberOf(view, job.id);
  const isRepeated = isNewRerun || (run.earlier !== null && !isRecomputation(run));
  // Without a tombstone, it is unknown whether the first run was a step.
  const mayBeStep = run.step.flow !== "" || run.step.order < 0;
  return isRepeated && mayBeStep ? possibleGate(view, job, run.step.job ?? job) : null;
}

function possibleGate(view: ClusterView, job: Job, firstRun: Job): OldApproval | null {
  const ids = new Set(neededSuccesses(view, firstRun));
  // A set's iterator also visits what is added meanwhile.
  for (const id of ids) {
    const [first] = memberOf(view, id, job).lineage.jobs;
    if (first === undefined) return { gate: `job ${id}`, becauseOf: null };
    const { name, approve } = specOf(first.spec);
    if (approve !== "") return { gate: name || `job ${id}`, becauseOf: null };
    for (const before of neededSuccesses(view, first)) ids.add(before);
  }
  return null;
}

/** Only these can hold a job back. A rerun names one with `any` if it was unmet or repaired. */
function neededSuccesses(view: ClusterView, job: Job): readonly string[] {
  const run = memberOf(view, job.id);
  const mayBeRelaxed = (id: string): boolean =>
    run.earlier !== null &&
    ((run.cause ?? "forced") === "forced" || memberOf(view, id, job).lineage.runs.length > 1);
  return specOf(job.spec)
    .after.filter(
      ({ job: id, when }) => when === "success" || when === "not_failed" || mayBeRelaxed(id),
    )
    .map((one) => one.job);
}

/** An out-of-date approval whose rerun ended without a new one, while a later step was queued. */
function lapsedApproval(
  steps: readonly StepOutcome[],
  positions: readonly number[],
): OldApproval | null {
  const isApproved = ({ job }: Run): boolean => job?.approval?.decision === "approved";
  const isUnapproved = ({ settled: { full } }: StepOutcome): boolean =>
    full.job?.approval !== undefined && !isApproved(full);
  const required = new Set(steps.some(isUnapproved) ? positions : []);
  // A set's iterator also visits what is added meanwhile.
  for (const position of required) {
    const step = steps[position] as StepOutcome;
    for (const before of [...step.after.success, ...step.after.not_failed]) required.add(before);
    if (!isUnapproved(step)) continue;
    const approved = step.own.lineage.runs.findLast((run) => isApproved(run) && isJobFinished(run));
    if (approved === undefined) continue;
    const changed = followedSteps(step, steps)
      .map((before) => steps[before] as StepOutcome)
      .find(
        ({ own, outOfDate }) =>
          outOfDate.length > 0 || hasMissed([approved], newWork(own.lineage, isJobFinished)),
      );
    if (changed !== undefined) return { gate: step.name, becauseOf: changed.name };
  }
  return null;
}
