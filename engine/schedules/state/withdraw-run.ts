import { utcTime } from "../../lib/time/local-time.ts";
import { AWAY_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { applyCancelJob, cancelPending } from "../../state/jobs/cancel-job.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { noteMiss } from "./alerts/watch-schedule.ts";
import { deferredTimes } from "./deferred-times.ts";
import { putRun } from "./runs/put-run.ts";
import { runAt, runForJob } from "./runs/read-runs.ts";
import { recorded } from "./runs/record-firing.ts";
import { tasksOf } from "./runs/run-attempts.ts";
import { allJobsOf } from "./runs/run-jobs.ts";
import { hasStarted } from "./runs/run-state.ts";
import { blankRun, type ScheduledRun } from "./runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/** Cancels the jobs of a run that has not started, and returns its time to the queue (ADR-0142). */
export type WithdrawRun = {
  readonly kind: "withdraw-run";
  readonly name: string;
  readonly revision: number;
  readonly instant: number;
};

export const WITHDRAW_RUN: LogCommand<WithdrawRun, "withdrawRun"> = {
  kind: "withdraw-run",
  level: AWAY_LEVEL,
  describe: ({ name }) => `withdraw a run of schedule ${name}`,
  apply: applyWithdrawRun,
};

const WITHDRAWN = "its machine had left the cluster";

/**
 * The queue holds only times, so a run with values or a body of its own cannot return to it. Nor can
 * a repair or a held run, which a user or a backfill looks after.
 */
export function mayWithdraw(view: ClusterView, schedule: Schedule, at: UnixMillis): boolean {
  const run = runAt(view, schedule, at);
  if (run?.state !== "running") return false;
  const isPlain = ["time", "needs", "manual"].includes(run.cause) && !run.hasOwnValues;
  const jobs = allJobsOf(view, run);
  const isUntouched = (job: Job): boolean =>
    job.principal === schedule.principal &&
    job.reason !== "held" &&
    !isJobFinished(job) &&
    tasksOf(view, job).every((task) => !mayHaveStarted(view, task));
  return isPlain && jobs.length === run.jobCount && jobs.every(isUntouched);
}

/** Its time will have another run or be missed, so the job's end needs no message. */
export function wasWithdrawn(view: ClusterView, job: Job): boolean {
  if (job.state !== "cancelled") return false;
  const run = runForJob(view, job);
  return run !== undefined && !hasStarted(run);
}

const mayHaveStarted = (view: ClusterView, task: Job): boolean =>
  isJobFinished(task) || view.attemptsOf(task.id).some(({ state }) => state !== "declined");

function applyWithdrawRun(applying: Applying, { name, revision, instant }: WithdrawRun): Outcome {
  const { state } = applying;
  const known = state.records(SCHEDULE).get(name);
  const run = known && runAt(state, known, instant as UnixMillis);
  if (known?.revision !== revision || run === undefined || !mayWithdraw(state, known, run.at))
    return applying.reject({ kind: "firing-outdated", name });
  const jobIds = allJobsOf(state, run).map(({ id }) => id);
  const { at, timezone, cause, missed, wallTime } = run;
  // Without the run's id, the record no longer follows these jobs.
  const unstarted = { ...blankRun(known, at), timezone, cause, missed, wallTime };
  putRun(applying, { ...unstarted, state: "waiting", detail: "an earlier run" });
  for (const jobId of jobIds) {
    const job = state.jobs.get(jobId);
    // Unlike a user's cancellation, this includes the `finally` steps, which have nothing to clean up.
    if (job?.state === "pending") cancelPending(applying, job);
    else applyCancelJob(applying, { kind: "cancel-job", jobId });
  }
  const running = known.running.filter((jobId) => !jobIds.includes(jobId));
  applying.put(SCHEDULE, requeued(applying, { ...known, running }, run));
  return applying.done();
}

/** Only `allow` can have more runs than the queue has entries. */
function requeued(applying: Applying, schedule: Schedule, { at, cause }: ScheduledRun): Schedule {
  if (schedule.overlap === "allow" && isFull("waitingRuns", schedule.waiting.length)) {
    const detail = `missed the run of ${utcTime(at)}: ${WITHDRAWN}`;
    noteMiss(applying, schedule, { kind: "missed", count: 1, at, detail });
    return recorded(applying, schedule, { instant: at, outcome: "missed", detail: WITHDRAWN });
  }
  const plus = (times: readonly UnixMillis[] = []) => [...times, at].sort((a, b) => a - b);
  const waiting = plus(schedule.waiting);
  return cause === "manual"
    ? { ...schedule, waiting, manualWaiting: plus(schedule.manualWaiting) }
    : { ...schedule, waiting, deferred: plus(deferredTimes(schedule)) };
}
