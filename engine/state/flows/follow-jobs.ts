import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import type { Applying } from "../applying.ts";
import { lacksApproval, requestApproval } from "../approvals/request-approval.ts";
import { beginArray, noteElementBegin, noteElementEnd } from "../arrays/arrays.ts";
import type { JobState } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { addDeadLetter } from "../jobs/dead-letters.ts";
import { endJob } from "../jobs/end-job.ts";
import { isElement, isSkipped } from "../jobs/job-kinds.ts";
import { reasonToWait } from "../jobs/reason-to-wait.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StateStore, StoredJob } from "../store/state-store.ts";
import { advanceFlow, type FlowChange, runningStep } from "./advance-flow.ts";
import { ChangedSteps } from "./changed-steps.ts";
import { failStranded } from "./fail-stranded.ts";
import { isStepFinished } from "./flow-progress.ts";
import { addNotifications } from "./job-notifications.ts";
import { isInUnneededBranch, wasNotNeeded } from "./not-needed.ts";
import { skipStep } from "./skip-step.ts";

/**
 * Propagates job changes: dependents start or fail, a concurrency key passes to the next job, an
 * array creates another element. Called once after each entry, and runs until nothing changes.
 */
export function followJobs(applying: Applying): void {
  const changedSteps = new ChangedSteps(applying.toFollow);
  for (const job of changedJobs(applying)) {
    if (isElement(job)) {
      followElement(applying, job);
      continue;
    }
    if (isJobFinished(job)) followEnd(applying, job, changedSteps);
    if (job.spec.relates) passKeyOn(applying, job);
  }
}

/** Includes the jobs that change while they are followed. */
function* changedJobs(applying: Applying): Generator<StoredJob> {
  const { toFollow } = applying;
  for (let next = 0; ; next++) {
    if (next === toFollow.length) failStranded(applying);
    const job = toFollow[next];
    if (job === undefined) return;
    yield job;
  }
}

function followEnd(applying: Applying, job: StoredJob, changedSteps: ChangedSteps): void {
  const running = runningStep(applying.state, job);
  // One pass records every step that has finished so far in this entry.
  if (running !== null && !isStepFinished(running.step)) {
    followFlow(applying, { ...running, changed: changedSteps.take(running.flow.id) });
  }
  const { upward } = applying;
  const isAlerted = upward.onJobEnd(applying, job);
  if (job.state === "failed" && !mayFail(job)) addDeadLetter(applying, job);
  if (!isSkipped(job) && !upward.wasWithdrawn(applying.state, job))
    addNotifications(applying, job, isAlerted);
  followDependents(applying, job);
  upward.afterDependents(applying, job);
}

const mayFail = ({ spec }: StoredJob): boolean => spec.relates && specOf(spec).allowFailure;

/** Stores the flow with this progress, and starts or skips the steps that it decides. */
export function followFlow(applying: Applying, change: FlowChange): void {
  for (const job of advanceFlow(applying, change)) reconsider(applying, job);
}

function followElement(applying: Applying, job: StoredJob): void {
  if (isJobFinished(job)) {
    noteElementEnd(applying, job);
    followDependents(applying, job);
  } else if (job.state === "assigned" && job.run?.attempt === 1) {
    noteElementBegin(applying, job);
  }
}

function followDependents(applying: Applying, { id }: StoredJob): void {
  const { relations, jobs } = applying.state;
  for (const dependent of relations.dependentsOf(id, jobs)) reconsider(applying, dependent);
}

/** Unblocks a job when nothing blocks it, and ends it when a dependency can never be satisfied. */
export function reconsider(applying: Applying, job: StoredJob): void {
  const spec = specOf(job.spec);
  const { state } = applying;
  const running = runningStep(state, job);
  if (running?.step.status === "waiting") return;
  // A released step may still wait for jobs outside its flow.
  const after = spec.after.filter(
    ({ job: id, when }) => when !== "not_failed" || !wasNotNeeded(state, id as JobId, running),
  );
  const obstacle = obstacleIn(state, after);
  if (obstacle === "lasting") {
    // A failure outside the flow must fail the step, or the flow would complete without its work.
    const required = after.filter(({ when }) => when === "success" || when === "not_failed");
    if (running !== null && obstacleIn(state, required) !== "lasting") {
      skipStep(applying, job, whyNever(state, after));
      return;
    }
    endJob(applying, job, {
      state: "failed",
      reason: "dependency",
      detail: whyNever(state, after),
    });
    return;
  }
  if (obstacle !== null || (job.run === null && applying.upward.jobAhead(state, job))) return;
  if (isInUnneededBranch(state, spec.after, running)) {
    skipStep(applying, job, "all of its dependencies were skipped");
  } else if (lacksApproval(job)) requestApproval(applying, job);
  else unblock(applying, job);
}

/** The job stays blocked while another holds its concurrency key. */
function unblock(applying: Applying, job: StoredJob): void {
  const { state, index, at } = applying;
  const spec = specOf(job.spec);
  const key = spec.concurrency?.key;
  if (key !== undefined && state.relations.holderOf(key) !== null) return;
  if (spec.array !== null) beginArray(applying, job, spec.array);
  else applying.putJob({ ...job, reason: reasonToWait(job, at), updatedIndex: index });
}

function passKeyOn(applying: Applying, job: StoredJob): void {
  const key = specOf(job.spec).concurrency?.key;
  if (key === undefined) return;
  const { relations } = applying.state;
  if (!relations.takeFreed(key) || relations.holderOf(key) !== null) return;
  for (const next of relations.blockedWith(key)) {
    reconsider(applying, next);
    if (relations.holderOf(key) !== null) return;
  }
}

/** Null if all dependencies are satisfied. */
function obstacleIn(state: StateStore, after: readonly Dependency[]): "passing" | "lasting" | null {
  let isPassing = false;
  for (const dependency of after) {
    const end = finalState(state, dependency.job as JobId);
    if (end === null) isPassing = true;
    else if (!suits(dependency, end)) return "lasting";
  }
  return isPassing ? "passing" : null;
}

/** Null if the job is unfinished. A job without a tombstone finished long ago, result unknown. */
function finalState(state: StateStore, id: JobId): JobState | null {
  const job = state.jobs.get(id);
  if (job !== undefined) return isJobFinished(job) ? job.state : null;
  return state.expired(id)?.state ?? "cancelled";
}

const suits = ({ when }: Dependency, end: JobState): boolean =>
  when === "any" || (end === "completed") === (when !== "failure");

function whyNever(state: StateStore, after: readonly Dependency[]): string {
  for (const dependency of after) {
    const id = dependency.job as JobId;
    const end = finalState(state, id);
    if (end === null || suits(dependency, end)) continue;
    const job = state.jobs.get(id);
    const name = job === undefined ? id : `${id} (${specOf(job.spec).name})`;
    const needed = dependency.when === "failure" ? "failure" : "success";
    return `needs ${needed} of ${name}, which is ${end}`;
  }
  return "";
}
