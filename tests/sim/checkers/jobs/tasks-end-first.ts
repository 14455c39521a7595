import { INTERRUPTION_LEVEL } from "../../../../engine/model/feature-level.ts";
import { type AttemptId, type JobId, parseAttemptId } from "../../../../engine/model/ids.ts";
import { ABANDONED_ENDS } from "../../../../engine/model/jobs/run-facts.ts";
import type { AttemptState, ClusterView } from "../../../../engine/state/cluster-state.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";
import { isUnconfirmedCancel } from "./unconfirmed-cancel.ts";

const NAME = "tasks end first";

const FINISHED: ReadonlySet<AttemptState> = new Set(["exited", "declined", "lost"]);

/**
 * The log records an attempt as finished only when its task is not running and never will be (S19), and a
 * declined attempt never ran. Dependent jobs, reruns, cancellation and removal all rely on this.
 * The only exception is a cancellation whose record says so. A job without a sandbox that may not
 * start again gets no attempt after one that was reported to run. The feature level at the end of that
 * attempt decides, because the job is then failed or requeued.
 */
export function tasksEndFirst(firstLevel: number): Checker {
  // A view can be newer than the fact that it comes with.
  let level = firstLevel;
  const endedUnderRule = new Set<AttemptId>();
  const started = new Set<AttemptId>();
  const running = new Set<AttemptId>();
  const finished = new Map<AttemptId, AttemptState>();
  const once = new Map<JobId, AttemptId | null>();
  return {
    name: NAME,
    onLevelRaised: (raised) => {
      level = raised;
    },
    onJobState: (jobId, _, job) => {
      if (job !== undefined && specOf(job.spec).once && !once.has(jobId)) once.set(jobId, null);
    },
    // O(attempts)
    onIdReused: (jobId) => {
      once.delete(jobId);
      for (const attemptId of finished.keys()) {
        if (parseAttemptId(attemptId).jobId !== jobId) continue;
        finished.delete(attemptId);
        started.delete(attemptId);
      }
    },
    onAttemptState: (attemptId, state, view) => {
      if (state === "assigned") checkRestart(view, attemptId, endedUnderRule);
      if (!FINISHED.has(state)) return;
      const isTrue = !running.has(attemptId) || isUnconfirmedCancel(view, attemptId);
      must(isTrue, NAME, () => `${attemptId} is ${state} while its task runs`);
      const isDenied = state === "declined" && started.has(attemptId);
      must(!isDenied, NAME, () => `${attemptId} is declined although its task ran`);
      finished.set(attemptId, state);
      if (level >= INTERRUPTION_LEVEL) endedUnderRule.add(attemptId);
    },
    onTaskStarted: ({ attemptId, jobId }) => {
      const state = finished.get(attemptId);
      must(state === undefined, NAME, () => `${attemptId} starts although it is ${state}`);
      const first = once.get(jobId);
      must(!first, NAME, () => `${attemptId} of a once job starts although ${first} ran`);
      if (first === null) once.set(jobId, attemptId);
      started.add(attemptId);
      running.add(attemptId);
    },
    onTaskEnded: ({ attemptId }) => {
      running.delete(attemptId);
    },
  };
}

function checkRestart(
  view: ClusterView,
  attemptId: AttemptId,
  endedUnderRule: ReadonlySet<AttemptId>,
): void {
  const job = view.jobs.get(parseAttemptId(attemptId).jobId);
  if (job === undefined) return;
  const { driver, retries, isOnLostExplicit, machine } = specOf(job.spec);
  if (driver !== "plain" || retries.count > 0 || isOnLostExplicit || machine.includes(",")) return;
  const before = view.attemptsOf(job.id).findLast(({ id }) => id !== attemptId);
  if (before === undefined || before.startedAt === null || !endedUnderRule.has(before.id)) return;
  const wasInterrupted = before.end === null || ABANDONED_ENDS.has(before.end);
  must(!wasInterrupted, NAME, () => `${attemptId} repeats the interrupted ${before.id}`);
}
