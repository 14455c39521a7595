import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { Schedule } from "./schedule.ts";

/** The stored jobs of one schedule, without array elements. Each set is in submission order. */
export type JobsOfSchedule = {
  readonly byTime: ReadonlyMap<UnixMillis, ReadonlySet<JobId>>;
  readonly unfinished: ReadonlySet<JobId>;
};

type Entry = { readonly byTime: Map<UnixMillis, Set<JobId>>; readonly unfinished: Set<JobId> };

const NONE: JobsOfSchedule = { byTime: new Map(), unfinished: new Set() };

/**
 * An index of jobs by schedule and scheduled time. Derived from the jobs and not stored, so it
 * lasts as long as they do. Mutable; owned by the state store.
 */
export class ScheduledJobs {
  readonly #entries = new Map<string, Entry>();

  of({ id, createdIndex }: Pick<Schedule, "id" | "createdIndex">): JobsOfSchedule {
    return this.#entries.get(scheduleKey({ schedule: id, createdIndex })) ?? NONE;
  }

  /** Adds a new job, or updates a changed one. */
  note(job: Job): void {
    const { id, scheduled, links } = job;
    if (scheduled === null || links?.array) return;
    const key = scheduleKey(scheduled);
    const entry: Entry = this.#entries.get(key) ?? { byTime: new Map(), unfinished: new Set() };
    this.#entries.set(key, entry);
    entry.byTime.set(scheduled.at, (entry.byTime.get(scheduled.at) ?? new Set<JobId>()).add(id));
    if (isJobFinished(job)) entry.unfinished.delete(id);
    else entry.unfinished.add(id);
  }

  remove({ id, scheduled }: Job): void {
    if (scheduled === null) return;
    const key = scheduleKey(scheduled);
    const byTime = this.#entries.get(key)?.byTime;
    const ids = byTime?.get(scheduled.at);
    if (ids?.delete(id) && ids.size === 0) byTime?.delete(scheduled.at);
    if (byTime?.size === 0) this.#entries.delete(key);
  }
}

const scheduleKey = (link: { readonly schedule: string; readonly createdIndex: number }): string =>
  `${link.createdIndex} ${link.schedule}`;
