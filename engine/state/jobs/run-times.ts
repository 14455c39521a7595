import type { Job } from "../cluster-state.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type RunTimes = { readonly startedAt?: number; readonly finishedAt?: number };

/** The first start of the jobs and, once all have finished, their last end. */
export function runTimes(jobs: readonly Job[]): RunTimes {
  const starts = jobs.flatMap(({ run }) => run?.startedAt ?? []);
  if (starts.length === 0) return {};
  const startedAt = Math.min(...starts);
  if (!jobs.every(isJobFinished)) return { startedAt };
  return { startedAt, finishedAt: Math.max(...jobs.map(({ run }) => run?.finishedAt ?? 0)) };
}

/** The time between the end of one submission of a run's jobs and the start of the next. */
export function idleMillis(jobs: readonly Job[]): number {
  const submissions = Map.groupBy(jobs, ({ submittedIndex }) => submittedIndex);
  const times = [...submissions.values()].map(runTimes).filter(({ startedAt }) => startedAt);
  times.sort((a, b) => (a.startedAt ?? 0) - (b.startedAt ?? 0));
  let [idle, end] = [0, times[0]?.startedAt ?? 0];
  for (const { startedAt = 0, finishedAt = Number.POSITIVE_INFINITY } of times) {
    idle += Math.max(0, startedAt - end);
    end = Math.max(end, finishedAt);
  }
  return idle;
}
