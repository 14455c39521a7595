import { CARRY_LEVEL, RUN_RECORDS_LEVEL, UNDO_LEVEL } from "../../../model/feature-level.ts";
import type { Index, UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { RecordOf } from "../../../state/store/record-fields.ts";
import {
  group,
  list,
  number,
  omittable,
  optional,
  text,
  word,
} from "../../../state/store/record-fields.ts";
import { indexedKind, recordKind } from "../../../state/store/record-kind.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import type { HistoryKey } from "./scheduled-run.ts";

/** Describes the run records of one schedule as a whole, and outlives its removal with them. */
export type RunHistory = RecordOf<typeof FIELDS>;

/** The value that the next run receives, with the time and the start of the run that stored it. */
type Carried = { readonly valueId: string; readonly at: UnixMillis; readonly startedIndex: Index };

/** The histories of removed schedules, by name. Mutable; owned by the store. */
class RemovedHistories {
  readonly #byName = new Map<string, readonly RunHistory[]>();

  /** The latest removal first. */
  named(name: string): readonly RunHistory[] {
    return this.#byName.get(name) ?? [];
  }

  note(before: RunHistory | null, after: RunHistory | null): void {
    const history = after ?? before;
    if (history === null) return;
    const all = this.named(history.schedule).filter(({ id }) => id !== history.id);
    if (after !== null && after.removedAt !== null) all.push(after);
    all.sort((a, b) => (b.removedAt ?? 0) - (a.removedAt ?? 0) || b.createdIndex - a.createdIndex);
    if (all.length === 0) this.#byName.delete(history.schedule);
    else this.#byName.set(history.schedule, all);
  }
}

const FIELDS = {
  id: text(),
  schedule: word(),
  createdIndex: number<Index>(),
  /** The last owner of the schedule. */
  principal: word(),
  removedAt: optional<UnixMillis>(),
  /** Up to this time, a time without a record may have had a run. */
  unknownUntil: number(),
  /** The time zones of the deleted records, which decide the dates that they may have had. */
  expiredTimezones: list(word()),
  /** The upgrade has yet to build the records before this time. 0 when it has finished. */
  importBefore: number(),
  /** The records beyond the limit that are kept although they have no jobs. */
  held: list(number<UnixMillis>()),
  carried: omittable(
    CARRY_LEVEL,
    group<Carried>({ valueId: text(), at: number(), startedIndex: number() }),
  ),
  /** The number of its last `ScheduleChange`, which may have been evicted. */
  changeCount: omittable(UNDO_LEVEL, number()),
};

export const RUN_HISTORY = indexedKind(
  recordKind<RunHistory>({
    name: "run-history",
    number: 91,
    level: RUN_RECORDS_LEVEL,
    deletion: "by-command",
    isRestored: true,
    fields: FIELDS,
  }),
  () => new RemovedHistories(),
);

export const historyId = ({ id, createdIndex }: HistoryKey): string => `${id} ${createdIndex}`;

/** The key of a record, a history or a job's link. */
export const historyKey = (of: Pick<RunHistory, "schedule" | "createdIndex">): HistoryKey => ({
  id: of.schedule,
  createdIndex: of.createdIndex,
});

/** Undefined for runs that no schedule started. */
export const historyOf = (view: ClusterView, key: HistoryKey): RunHistory | undefined =>
  view.records(RUN_HISTORY).get(historyId(key));

export const emptyHistory = (key: HistoryKey, principal: string): RunHistory => ({
  id: historyId(key),
  schedule: key.id,
  createdIndex: key.createdIndex,
  principal,
  removedAt: null,
  unknownUntil: 0,
  expiredTimezones: [],
  importBefore: 0,
  held: [],
});

/** The history that a new schedule of this name and owner continues. */
export const removedHistory = (
  view: ClusterView,
  name: string,
  principal: string,
): RunHistory | undefined =>
  view
    .index(RUN_HISTORY)
    .named(name)
    .find((one) => one.principal === principal);

/** Undefined if the schedule was removed, even if another has its name now. */
export function presentSchedule(view: ClusterView, key: HistoryKey): Schedule | undefined {
  const schedule = view.records(SCHEDULE).get(key.id);
  return schedule?.createdIndex === key.createdIndex ? schedule : undefined;
}
