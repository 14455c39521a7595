import type { JobId } from "../../model/ids.ts";
import { type PausedSchedules, pauseSchedules } from "../../schedules/state-plugin.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import type { ClusterState } from "../create-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../jobs/job-kinds.ts";
import { specOf } from "../jobs/spec-of.ts";
import { lineageOf } from "../lineage/find-lineage.ts";
import { producersOf, unfinishedJobs } from "./lost-outputs.ts";

/** What a restore has paused and held. What users had paused or held before is not listed. */
export type SuspendedWork = PausedSchedules & {
  /** To be released first and one by one, or they could overtake each other. */
  readonly orderedJobs: readonly JobId[];
  readonly jobs: readonly JobId[];
};

/** What will become of a job that was unfinished in the saved cluster, or whose outputs are needed. */
export type RestoredJob = {
  readonly id: JobId;
  readonly name: string;
  readonly isOnce: boolean;
  /** `abandoned`: it was running, and has failed because it may not run again. */
  readonly kind: "waiting" | "interrupted" | "repeated" | "abandoned";
  /** The completed dependencies whose outputs are lost, and which the restore does not repeat. */
  readonly lostInputs: readonly JobId[];
};

/** Pauses every schedule and holds every pending job of a state that `restoreState` has returned. */
export function suspendAll(state: ClusterState): SuspendedWork {
  const paused = pauseSchedules(state, () => true);
  const pending = [...state.jobs.values()]
    .filter((job) => job.state === "pending" && job.reason !== "held")
    .sort((a, b) => a.queueKey - b.queueKey);
  const isOrdered = (job: Job): boolean =>
    !isElement(job) && (specOf(job.spec).concurrency !== null || isRepeated(state, job));
  // The holder of a concurrency key is released before the jobs that wait for the key.
  const ordered = pending
    .filter(isOrdered)
    .sort((a, b) => Number(a.reason === "blocked") - Number(b.reason === "blocked"));
  for (const job of pending) {
    state.putJob({ ...job, reason: "held", updatedIndex: state.appliedIndex });
  }
  return {
    ...paused,
    orderedJobs: ordered.map(({ id }) => id),
    jobs: pending.filter((job) => !isOrdered(job)).map(({ id }) => id),
  };
}

/** Describes a state that `restoreState` has returned. */
export function restoredJobs(view: ClusterView): readonly RestoredJob[] {
  const isInterrupted = ({ id }: Job): boolean => {
    const last = view.attemptsOf(id).at(-1);
    return last?.state === "lost" && last.finishedAt === view.appliedAt;
  };
  const kindOf = (job: Job): RestoredJob["kind"] => {
    if (isJobFinished(job)) return "abandoned";
    if (isRepeated(view, job)) return "repeated";
    return isInterrupted(job) ? "interrupted" : "waiting";
  };
  const failed = [...view.jobs.values()].filter(
    (job) => job.state === "failed" && isInterrupted(job),
  );
  return [...unfinishedJobs(view), ...failed].map((job) => {
    const { name, once: isOnce } = specOf(job.spec);
    const producers = isJobFinished(job) ? [] : producersOf(view, job);
    const lostInputs = producers
      .filter(
        ({ id, state }) => state === "completed" && lineageOf(view, id).unfinished.length === 0,
      )
      .map(({ id }) => id);
    return { id: job.id, name, isOnce, kind: kindOf(job), lostInputs };
  });
}

/** Only a restore makes a job pending after a successful attempt. */
function isRepeated(view: ClusterView, { id }: Job): boolean {
  const last = view.attemptsOf(id).at(-1);
  return last?.state === "exited" && last.end === "exited" && last.exitCode === 0;
}
