import {
  type AttemptId,
  type Index,
  type JobId,
  parseAttemptId,
  type UnixMillis,
} from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { ScheduleKey } from "../jobs/schedule-link.ts";
import { TRIAL_RUN_INDEX } from "../jobs/schedule-link.ts";
import { SeriesIndex } from "./series-index.ts";
import { SortedChunks } from "./sorted-chunks.ts";

/** The stored jobs of one schedule, without array elements. Each set is in submission order. */
export type JobsOfSchedule = {
  readonly byTime: ReadonlyMap<UnixMillis, ReadonlySet<JobId>>;
  /** The keys of `byTime`, in order. */
  readonly times: Pick<SortedChunks<UnixMillis, number>, "before" | "after">;
  /** The times at which a job with artifacts has completed. It may be deleted, so apply must not read it. */
  readonly withFiles: JobsOfSchedule["times"];
  readonly series: Omit<SeriesIndex, "noteChange" | "remove">;
  readonly unfinished: ReadonlySet<JobId>;
  /** May include those of deleted jobs, so apply must not read it. */
  readonly timezones: ReadonlySet<string>;
};

type Entry = ReturnType<typeof createEntry>;

const createEntry = () => ({
  byTime: new Map<UnixMillis, Set<JobId>>(),
  times: new SortedChunks<UnixMillis, number>((a, b) => a - b),
  withFiles: new SortedChunks<UnixMillis, number>((a, b) => a - b),
  series: new SeriesIndex(),
  unfinished: new Set<JobId>(),
  timezones: new Set<string>(),
});

const NONE: JobsOfSchedule = createEntry();

/**
 * An index of jobs by schedule and scheduled time. Derived from the jobs and not stored, so it
 * lasts as long as they do. Mutable; owned by the state store.
 */
export class ScheduledJobs {
  /** By the name of the schedule, and then by its `createdIndex`. */
  readonly #entries = new Map<string, Map<Index, Entry>>();

  of({ id, createdIndex = this.indexes(id)[0] }: ScheduleKey): JobsOfSchedule {
    return (createdIndex !== undefined && this.#entries.get(id)?.get(createdIndex)) || NONE;
  }

  /** The `createdIndex` of each schedule of this name that has jobs, newest first. */
  indexes(name: string): readonly Index[] {
    const all = [...(this.#entries.get(name)?.keys() ?? [])];
    return all.filter((index) => index !== TRIAL_RUN_INDEX).sort((a, b) => b - a);
  }

  /** Every schedule that has jobs, in the same order on all nodes. */
  keys(): readonly Required<ScheduleKey>[] {
    return [...this.#entries.keys()]
      .sort()
      .flatMap((id) => this.indexes(id).map((createdIndex) => ({ id, createdIndex })));
  }

  /** Adds a new job, or updates a changed one. */
  note(job: Job): void {
    const { id, scheduled, links } = job;
    if (scheduled === null || links?.array) return;
    const { schedule, createdIndex, at } = scheduled;
    const named = this.#entries.get(schedule) ?? new Map<Index, Entry>();
    const entry = named.get(createdIndex) ?? createEntry();
    this.#entries.set(schedule, named.set(createdIndex, entry));
    entry.timezones.add(scheduled.timezone);
    if (!entry.byTime.has(at)) entry.times.insert(at);
    entry.byTime.set(at, (entry.byTime.get(at) ?? new Set<JobId>()).add(id));
    if (hasFiles(job)) {
      entry.withFiles.insert(at);
      entry.series.noteChange(at);
    }
    if (isJobFinished(job)) entry.unfinished.delete(id);
    else entry.unfinished.add(id);
  }

  /** The store has gained or lost the files of an attempt. */
  noteFiles({ jobs }: Pick<ClusterView, "jobs">, id: AttemptId, isStored: boolean): void {
    const task = jobs.get(parseAttemptId(id).jobId);
    const array = task?.links?.array;
    // Deleting an array takes many entries, and each would have all its elements read again.
    const job = array ? isStored && jobs.get(array) : task;
    if (!job || job.scheduled === null || !hasFiles(job)) return;
    const { schedule, createdIndex, at } = job.scheduled;
    const entry = this.#entries.get(schedule)?.get(createdIndex);
    if (entry?.byTime.has(at)) entry.series.noteChange(at);
  }

  remove(job: Job): void {
    const { id, scheduled } = job;
    if (scheduled === null) return;
    const { schedule, createdIndex, at } = scheduled;
    const named = this.#entries.get(schedule);
    const { byTime, times, withFiles, series } = named?.get(createdIndex) ?? {};
    const ids = byTime?.get(at);
    if (!ids?.delete(id)) return;
    if (hasFiles(job)) series?.noteChange(at);
    if (ids.size > 0) return;
    series?.remove(at);
    byTime?.delete(at);
    times?.remove(at);
    withFiles?.remove(at);
    if (byTime?.size === 0) named?.delete(createdIndex);
    if (named?.size === 0) this.#entries.delete(schedule);
  }
}

const hasFiles = ({ state, spec }: Job): boolean =>
  state === "completed" &&
  (spec.valuesOf("artifacts").length > 0 || spec.valuesOf("outputs").length > 0);
