import { addCount } from "../../../lib/collections/add-count.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { SortedChunks } from "../../../state/store/sorted-chunks.ts";
import { historyId, historyKey } from "./run-history.ts";
import { obstacleOf } from "./run-outcome.ts";
import {
  advances,
  countsForNeeds,
  dropOf,
  hasDoneWork,
  hasResult,
  hasStarted,
  isSuccess,
  showsCursor,
  valueIdsOf,
} from "./run-state.ts";
import type { HistoryKey, ScheduledRun } from "./scheduled-run.ts";

type Times = SortedChunks<UnixMillis, number>;

/**
 * `completed` has no empty runs, `polled` no runs with parameters, and `succeeded` neither. `needs` uses `followed`.
 */
const SELECTIONS = {
  all: () => true,
  notEmpty: (run) => run.isEmpty !== true,
  completed: hasDoneWork,
  succeeded: isSuccess,
  followed: countsForNeeds,
  withOwnValues: (run) => run.hasOwnValues === true,
  polled: (run) => run.state === "completed" && run.hasOwnValues !== true,
  withCursor: showsCursor,
  withRemarks: (run) => run.remarks !== undefined,
  started: (run) => hasStarted(run) && run.hasOwnValues !== true,
  advanced: advances,
  holding: (run) => run.isCursorHeld === true,
  withoutNeed: (run) => run.state === "skipped" && obstacleOf(run) !== undefined,
  withResult: hasResult,
  unsuccessful: (run) => hasStarted(run) && run.state !== "completed",
  failedAgain: ({ state, hasOwnValues, cause, rerunId }) =>
    state === "failed" && !hasOwnValues && (cause === "backfill" || rerunId !== undefined),
  // The alert `missed` reports the times of an outage, and a need's holiday may be harmless.
  dropped: (run) =>
    !run.isExcepted && ["absence", "replaced", "skipped"].includes(dropOf(run) ?? ""),
  missed: (run) => dropOf(run) === "outage",
} satisfies Readonly<Record<string, (run: ScheduledRun) => boolean>>;

type Selection = keyof typeof SELECTIONS;
const NAMES = Object.keys(SELECTIONS) as readonly Selection[];

/** The times of a schedule's records. */
type RecordedTimes = Readonly<Record<Selection, Times>> & {
  /** May include those of deleted records, so apply must not read it. */
  readonly timezones: Set<string>;
};

const ascending = (a: number, b: number): number => a - b;

const createTimes = (): RecordedTimes => ({
  ...(Object.fromEntries(NAMES.map((name) => [name, new SortedChunks(ascending)])) as Record<
    Selection,
    Times
  >),
  timezones: new Set(),
});

const NONE = createTimes();

/** Orders the records of each schedule. Derived, and not stored. Mutable; owned by the store. */
export class RunIndex {
  readonly #times = new Map<string, RecordedTimes>();
  readonly #valueReferences = new Map<string, number>();

  of(key: HistoryKey): RecordedTimes {
    return this.#times.get(historyId(key)) ?? NONE;
  }

  /** Whether a record has received or stored this carried value. */
  refersTo(valueId: string): boolean {
    return this.#valueReferences.has(valueId);
  }

  note(before: ScheduledRun | null, after: ScheduledRun | null): void {
    const run = after ?? before;
    if (run === null) return;
    const id = historyId(historyKey(run));
    const times = this.#times.get(id) ?? createTimes();
    times.timezones.add(run.timezone);
    for (const name of NAMES) {
      if (after !== null && SELECTIONS[name](after)) times[name].insert(run.at);
      else times[name].remove(run.at);
    }
    if (times.all.size === 0) this.#times.delete(id);
    else this.#times.set(id, times);
    this.#countReferences(before, -1);
    this.#countReferences(after, 1);
  }

  #countReferences(run: ScheduledRun | null, change: 1 | -1): void {
    for (const id of valueIdsOf(run))
      if (id !== undefined) addCount(this.#valueReferences, id, change);
  }
}
