import { assert } from "../../../lib/assert.ts";
import { isFull } from "../../../model/limits.ts";
import { isSameWork } from "../../../state/access/is-same-work.ts";
import type { Applying } from "../../../state/applying.ts";
import { changedOptions } from "../../model/schedule-options.ts";
import { changedTriggers } from "../../model/triggers.ts";
import { declaredTiming, isSameTiming } from "../needs-graph.ts";
import { historyOf, RUN_HISTORY } from "../runs/run-history.ts";
import type { Schedule, ScheduledJob } from "../schedule.ts";
import { SCHEDULE_CHANGE, type ScheduleChange } from "./schedule-change.ts";

/**
 * Stores the definitions that commands replace (ADR-0127).
 *
 * The records of a schedule are always its latest changes, without a gap. What a change led to is
 * therefore the next record's `before`, or else the present schedule. Whatever an undo would not
 * revert gets no record: `nl schedule pause`, a new project, or a new copy of inherited times.
 *
 * Example: Ann edits `cleanup` (1), Bob takes it over (2) and edits it (3). Records 1 and 2 hold Ann's
 * definitions. If Bob's record 3 is evicted, hers are too, or 2 would pass for the last change.
 */

/** `after` has the timing that its owner wrote. */
export function recordPut(applying: Applying, before: Schedule | undefined, after: Schedule): void {
  if (before === undefined) {
    if (after.createdIndex !== applying.index) addChange(applying, { kind: "added" }, after);
  } else if (before.paused !== after.paused) {
    addChange(applying, { kind: "changed", changesPause: true }, before);
  } else if (!isSameDefinition(definitionOnly(before), after)) {
    addChange(applying, { kind: "changed" }, before);
  }
}

export function recordRemoval(applying: Applying, schedule: Schedule): void {
  addChange(applying, { kind: "removed" }, schedule);
}

function addChange(
  applying: Applying,
  change: Pick<ScheduleChange, "kind" | "changesPause">,
  schedule: Schedule,
): void {
  const { state, at, by } = applying;
  const index = state.index(SCHEDULE_CHANGE);
  const history = historyOf(state, schedule);
  assert(history !== undefined, "every schedule has a history");
  const earlier = index.of(history.id);
  const number = (history.changeCount ?? 0) + 1;
  applying.put(RUN_HISTORY, { ...history, changeCount: number });
  applying.put(SCHEDULE_CHANGE, {
    id: `${history.id} ${number}`,
    historyId: history.id,
    number,
    ...change,
    at,
    by,
    principal: schedule.principal,
    before: change.kind === "added" ? undefined : definitionOnly(schedule),
  });
  if (isFull("scheduleChanges", earlier.length)) evictThrough(applying, earlier[0]);
  while (isFull("scheduleChangeBytes", index.bytes - 1))
    evictThrough(applying, index.nextToEvict());
}

function evictThrough(applying: Applying, last: ScheduleChange | undefined): void {
  assert(last !== undefined, "a full table has a record");
  for (const { id, number } of applying.state.index(SCHEDULE_CHANGE).of(last.historyId)) {
    if (number <= last.number) applying.remove(SCHEDULE_CHANGE, id);
  }
}

const definitionOnly = (schedule: Schedule): Schedule => ({
  ...schedule,
  ...declaredTiming(schedule),
  waiting: [],
  running: [],
  history: [],
  manualWaiting: undefined,
  blocked: undefined,
  withOwnValues: undefined,
});

const isSameDefinition = (one: Schedule, other: Schedule): boolean =>
  one.principal === other.principal &&
  isSameTiming(one, { ...other, startsAt: one.startsAt }) &&
  changedOptions(one, other).length === 0 &&
  changedTriggers(one, other).length === 0 &&
  hasSameJobs(one, other);

/** As their owner wrote them, with whichever role. */
export function hasSameJobs(one: Schedule, other: Schedule): boolean {
  const specs = new Map(other.jobs.map(({ name, spec }) => [name, spec]));
  const isKept = ({ name, spec }: ScheduledJob): boolean => {
    const kept = specs.get(name);
    return kept !== undefined && isSameWork(spec, kept);
  };
  return one.source === other.source && one.jobs.length === specs.size && one.jobs.every(isKept);
}
