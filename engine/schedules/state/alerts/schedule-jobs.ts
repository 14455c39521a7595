import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import type { Schedule } from "../schedule.ts";

/** Elements start in order, so the first few show whether an array has started. */
const ELEMENTS_SEEN = 16;

/** The jobs since the last firing, and unfinished reruns and backfills, which can hold up a run. */
export function scheduleJobs(view: ClusterView, schedule: Schedule): readonly Job[] {
  const others = [...view.scheduledJobs(schedule).unfinished].filter(
    (jobId) => view.jobs.get(jobId)?.principal === schedule.principal,
  );
  const jobIds = new Set([...schedule.running, ...others]);
  return [...jobIds].flatMap((jobId) => view.jobs.get(jobId) ?? []);
}

/** The steps that a partial rerun keeps from an earlier run do not count towards its duration. */
export function submittedWith(view: ClusterView, job: Job): readonly Job[] {
  const flow = flowById(view, job.links?.flow ?? "");
  if (flow === undefined) return [job];
  return flow.jobs
    .flatMap(({ jobId }) => view.jobs.get(jobId) ?? [])
    .filter(({ submittedIndex }) => submittedIndex === job.submittedIndex);
}

export const firstStartOf = (view: ClusterView, job: Job): UnixMillis | null =>
  startsOf(view, job)[0] ?? null;

export const lastStartOf = (view: ClusterView, job: Job): UnixMillis | null =>
  startsOf(view, job).at(-1) ?? null;

export const lastStartAmong = (view: ClusterView, jobs: readonly Job[]): number | null =>
  jobs.reduce((last, job) => Math.max(last, lastStartOf(view, job) ?? 0), 0) || null;

/** Uses the time of each assignment, which is log time: the clock of a node may be wrong. */
function startsOf(view: ClusterView, job: Job): readonly UnixMillis[] {
  const elements = job.links?.elements;
  if (elements == null) {
    return view
      .attemptsOf(job.id)
      .filter(({ startedAt }) => startedAt !== null)
      .map(({ assignedAt }) => assignedAt);
  }
  // An array is `running` as soon as it has created elements, even if no node takes them.
  const starts = Array.from({ length: Math.min(elements.created, ELEMENTS_SEEN) })
    .flatMap((_, index) => view.element(job.id, index) ?? [])
    .flatMap((element) => startsOf(view, element));
  if (starts.length > 0) return starts.sort((a, b) => a - b);
  return elements.completed > 0 && job.run?.startedAt != null ? [job.run.startedAt] : [];
}
