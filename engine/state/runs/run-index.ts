import type { UnixMillis } from "../../model/ids.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";
import { historyId, historyKey } from "./run-history.ts";
import { countsForNeeds } from "./run-state.ts";
import type { HistoryKey, ScheduledRun } from "./scheduled-run.ts";

type Times = SortedChunks<UnixMillis, number>;

/** The times of a schedule's records: all, those that completed, and those that `needs` follows. */
type RecordedTimes = Readonly<Record<"all" | "completed" | "followed", Times>> & {
  /** May include those of deleted records, so apply must not read it. */
  readonly timezones: Set<string>;
};

const ascending = (a: number, b: number): number => a - b;

const createTimes = (): RecordedTimes => ({
  all: new SortedChunks(ascending),
  completed: new SortedChunks(ascending),
  followed: new SortedChunks(ascending),
  timezones: new Set(),
});

const NONE = createTimes();

/** Orders the records of each schedule. Derived, and not stored. Mutable; owned by the store. */
export class RunIndex {
  readonly #times = new Map<string, RecordedTimes>();

  of(key: HistoryKey): RecordedTimes {
    return this.#times.get(historyId(key)) ?? NONE;
  }

  note(before: ScheduledRun | null, after: ScheduledRun | null): void {
    const run = after ?? before;
    if (run === null) return;
    const id = historyId(historyKey(run));
    const times = this.#times.get(id) ?? createTimes();
    const update = (set: Times, isMember: boolean): boolean =>
      isMember ? set.insert(run.at) : set.remove(run.at);
    times.timezones.add(run.timezone);
    update(times.all, after !== null);
    update(times.completed, after?.state === "completed");
    update(times.followed, after !== null && countsForNeeds(after));
    if (times.all.size === 0) this.#times.delete(id);
    else this.#times.set(id, times);
  }
}
