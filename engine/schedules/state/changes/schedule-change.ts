import { UNDO_LEVEL, UNDO_PAUSE_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { LIMITS } from "../../../model/limits.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { RecordOf } from "../../../state/store/record-fields.ts";
import {
  choice,
  type Field,
  flag,
  number,
  omittable,
  text,
  word,
} from "../../../state/store/record-fields.ts";
import { indexedKind, recordKind } from "../../../state/store/record-kind.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";

/** One change of a schedule's definition. It is never modified, and is deleted with its history. */
export type ScheduleChange = RecordOf<typeof FIELDS>;

type OwnerUsage = { bytes: number; readonly changes: Set<ScheduleChange> };

/** Its lists have the order of the table, which a snapshot keeps. Mutable; owned by the store. */
class ChangeIndex {
  readonly #byHistory = new Map<string, readonly ScheduleChange[]>();
  readonly #byOwner = new Map<string, OwnerUsage>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Oldest first. */
  of(historyId: string): readonly ScheduleChange[] {
    return this.#byHistory.get(historyId) ?? [];
  }

  /** The oldest change of the owner with the most bytes. Names break ties, so that all servers agree. */
  nextToEvict(): ScheduleChange | undefined {
    const [largest] = [...this.#byOwner].sort(
      ([name, usage], [otherName, other]) =>
        other.bytes - usage.bytes || (name < otherName ? -1 : 1),
    );
    return largest?.[1].changes.values().next().value;
  }

  note(before: ScheduleChange | null, after: ScheduleChange | null): void {
    if (before !== null) this.#remove(before);
    if (after !== null) this.#add(after);
  }

  #add(change: ScheduleChange): void {
    this.#byHistory.set(change.historyId, [...this.of(change.historyId), change]);
    this.#count(change.principal, sizeOf(change)).changes.add(change);
  }

  #remove(change: ScheduleChange): void {
    const others = this.of(change.historyId).filter((one) => one !== change);
    if (others.length > 0) this.#byHistory.set(change.historyId, others);
    else this.#byHistory.delete(change.historyId);
    const { changes } = this.#count(change.principal, -sizeOf(change));
    changes.delete(change);
    if (changes.size === 0) this.#byOwner.delete(change.principal);
  }

  #count(principal: string, bytes: number): OwnerUsage {
    const usage = this.#byOwner.getOrInsert(principal, { bytes: 0, changes: new Set() });
    usage.bytes += bytes;
    this.#bytes += bytes;
    return usage;
  }
}

/** A whole record, so that a new field of schedules is part of their changes too. */
const EARLIER_SCHEDULE: Field<Schedule> = {
  write: (writer, value) => SCHEDULE.write(writer, value, Number.POSITIVE_INFINITY),
  read: (reader) => SCHEDULE.read(reader, Number.POSITIVE_INFINITY),
  feed: (hasher, value) => SCHEDULE.feed(hasher, value),
  since: null,
};

const FIELDS = {
  id: text(),
  /** The id of the `RunHistory`, which a schedule keeps across removals and take-overs. */
  historyId: word(),
  number: number(),
  /** `added` is the return after a removal. The first creation has no record. */
  kind: choice({ changed: 0, removed: 1, added: 2 }),
  at: number<UnixMillis>(),
  by: word(),
  /** The owner before the change. */
  principal: word(),
  /** With the timing that its owner wrote, and without runs. Absent for `added`. */
  before: omittable(UNDO_LEVEL, EARLIER_SCHEDULE),
  /** The edit paused or resumed the schedule. `nl schedule pause` is no edit. */
  changesPause: omittable(UNDO_PAUSE_LEVEL, flag()),
};

export const SCHEDULE_CHANGE = indexedKind(
  recordKind<ScheduleChange>({
    name: "schedule-change",
    number: 112,
    level: UNDO_LEVEL,
    deletion: "by-command",
    isRestored: true,
    fields: FIELDS,
  }),
  () => new ChangeIndex(),
);

/** The earlier definitions that still keep their uploads. */
export const recentDefinitions = (view: ClusterView, now: number): readonly Schedule[] =>
  [...view.records(SCHEDULE_CHANGE).values()]
    .filter(({ at }) => now - at < LIMITS.earlierUploadMillis)
    .flatMap(({ before }) => before ?? []);

/** An allowance for the short fields. */
const RECORD_BYTES = 512;

function sizeOf({ before }: ScheduleChange): number {
  if (before === undefined) return RECORD_BYTES;
  const { jobs, source, parameters, description, needs = [], except = [] } = before;
  const parts = [
    ...jobs.map(({ spec }) => spec),
    source,
    parameters,
    description,
    ...needs,
    ...except,
  ];
  return parts.reduce((sum, { length }) => sum + length, RECORD_BYTES);
}
