import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { localDate, localTime } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { type CalendarChange, compareCalendars } from "../../calendar/compare-calendars.ts";
import { countInstants, isExcepted, lastInstants, nextInstant } from "../../calendar/instants.ts";
import { undecidedInstant } from "../../calendar/planned-time.ts";
import { CATCH_UP_ALL } from "../../model/schedule.ts";
import { changedTriggers } from "../../model/triggers.ts";
import { blockedRun } from "../../state/blocked-runs.ts";
import { SCHEDULE_CHANGE } from "../../state/changes/schedule-change.ts";
import { sameWorkUntil } from "../../state/needed-run.ts";
import { dependents, isSameTiming } from "../../state/needs-graph.ts";
import type { DroppedTimes } from "../../state/put-schedule.ts";
import { hasSucceeded, runAt } from "../../state/runs/read-runs.ts";
import { removedHistory } from "../../state/runs/run-history.ts";
import type { Schedule } from "../../state/schedule.ts";
import { type Edit, effectOn } from "./run-effect.ts";

type Overdue = Pick<DroppedTimes, "at" | "until" | "count">;
type Retiming = Edit & CalendarChange;
type Returning = Pick<Schedule, "id" | "principal" | "when" | "timezone">;

/** What the command records, and what its caller is shown. */
export type Effects = {
  readonly dropped?: readonly DroppedTimes[];
  readonly effects: readonly RunEffect[];
};

/** What becomes of the undecided times of a schedule and its heirs, which share their calendar. */
export function timeEffects(edits: readonly Edit[]): readonly Effects[] {
  const changes = new Map<string, CalendarChange>();
  const overdues = new Map<string, Overdue | null>();
  return edits.flatMap((edit) => {
    const { before, after, now } = edit;
    const hasOtherDates = changedTriggers(before, after).includes("except");
    const isRetimed = !isSameTiming(before, after);
    const key = `${before.except} ${after.except}`;
    const overdue = () =>
      overdues.getOrInsertComputed(`${key} ${undecidedInstant(before)}`, () =>
        overdueTimes(before, now),
      );
    const restarts = isRetimed || (hasOtherDates && after.inheritsTimes);
    const past = restarts ? dropOverdue(edit, overdue()) : { effects: catchUp(edit) };
    if (before.when.kind === "at" || !(isRetimed || hasOtherDates)) return [past];
    const change = changes.getOrInsertComputed(key, () => compareCalendars(edit));
    return [
      past,
      dropNext({ ...edit, ...change }),
      { effects: lastRunEffects({ ...edit, ...change }) },
    ];
  });
}

/** A schedule that returns counts its times from the present, like a new one. */
export function timesOfRemoval(view: ClusterView, after: Returning, now: UnixMillis): RunEffect[] {
  const { id, principal, when, timezone } = after;
  const history = removedHistory(view, id, principal);
  const removed = history && view.index(SCHEDULE_CHANGE).of(history.id).at(-1)?.before;
  if (removed === undefined || when.kind === "none" || when.kind === "at") return [];
  // The record of a change lacks inherited times.
  const of = removed.inheritsTimes ? { ...removed, when, timezone } : removed;
  const overdue = overdueTimes(of, now);
  if (overdue === null) return [];
  const remedy = backfillCommand(id, localTime(overdue.at, of.timezone), "today");
  const predicate = `will not be caught up, because the schedule was removed; instead: ${remedy}`;
  return effectOn({ of, instants: [overdue.at], count: overdue.count }, "dropped", predicate);
}

function overdueTimes(schedule: Schedule, now: UnixMillis): Overdue | null {
  const at = undecidedInstant(schedule);
  if (at === null || at > now) return null;
  const [until = at] = lastInstants(schedule, now, 1);
  return {
    at,
    until,
    count: countInstants(schedule, at, until) + 1,
  };
}

/** New times count from the present, so `catch_up` does not apply to the old ones. */
function dropOverdue(edit: Edit, overdue: Overdue | null): Effects {
  const { before } = edit;
  if (overdue === null) return { effects: [] };
  const runs = { of: before, instants: [overdue.at], count: overdue.count };
  const remedy = backfillCommand(before.id, localDate(overdue.at, before.timezone), "today");
  const skipped = skippedDependents(edit, { from: overdue.at, end: Number.POSITIVE_INFINITY });
  const own = effectOn(runs, "dropped", `will be dropped, not caught up; instead: ${remedy}`);
  return {
    dropped: [{ ...overdue, schedule: before.id, timezone: before.timezone }],
    effects: [...own, ...skipped],
  };
}

/** The runs that wait for the missed times from `from` up to, but not including, `end`. `laterAt` runs next. */
function skippedDependents(
  { view, before }: Edit,
  {
    from,
    end,
    laterAt = Infinity,
  }: { readonly from: number; readonly end: number; readonly laterAt?: number },
): RunEffect[] {
  const predicate = `will stop waiting for ${before.id}, and be skipped`;
  return dependents(view, before).flatMap((of) => {
    const instants = (of.blocked ?? []).map(({ at }) => at).filter((at) => at >= from && at < end);
    const follows = (at: UnixMillis): boolean => {
      const needed = blockedRun(of, at)?.needs.find(({ schedule }) => schedule === before.id);
      const until = runAt(view, of, at)?.followsUntil ?? 0;
      return laterAt < Math.min(until, sameWorkUntil(before, needed?.at ?? at));
    };
    return [
      ...effectOn({ of, instants: instants.filter((at) => !follows(at)) }, "dropped", predicate),
      ...effectOn(
        { of, instants: instants.filter(follows) },
        "held",
        `will follow a later run of ${before.id}`,
      ),
    ];
  });
}

/** What `catch_up` does to the paused times, if the edit ends a pause. */
export function catchUp(edit: Edit, cause = "catch_up"): readonly RunEffect[] {
  const { before, after, now } = edit;
  const overdue = before.paused && !after.paused ? overdueTimes(after, now) : null;
  if (overdue === null) return [];
  const all = { of: after, instants: [overdue.at], count: overdue.count };
  const late = "will start late (catch_up)";
  if (after.catchUpMax === CATCH_UP_ALL) return effectOn(all, "owed", late);
  const owedCount = Math.min(after.catchUpMax, overdue.count);
  const instants = owedCount === 0 ? [] : lastInstants(after, now, owedCount);
  const count = overdue.count - owedCount;
  const laterAt = Math.min(...instants, nextInstant(after, now) ?? Infinity);
  return [
    ...(count > 0 ? effectOn({ ...all, count }, "dropped", `will stay missed (${cause})`) : []),
    ...skippedDependents(edit, { from: overdue.at, end: Math.min(...instants), laterAt }),
    ...effectOn({ of: after, instants }, "owed", late),
  ];
}

function dropNext(edit: Retiming): Effects {
  const { view, before, after, oldNext } = edit;
  if (oldNext === undefined) return { effects: [] };
  const { at, unit, passedAt, isLost } = oldNext;
  if (passedAt) return runAt(view, after, passedAt) ? { effects: [] } : dropMoved(edit, passedAt);
  const runs = { of: before, instants: isLost ? [at] : [] };
  const own = effectOn(runs, "dropped", `will be dropped: its ${unit} has no run`);
  return { effects: [...own, ...(isExcepted(after, at) ? [] : staleRuns(edit, at))] };
}

function dropMoved(edit: Retiming, at: UnixMillis): Effects {
  const { after } = edit;
  const remedy = `to run it: ${backfillCommand(after.id, localTime(at, after.timezone))}`;
  const own = effectOn(
    { of: after, instants: [at] },
    "dropped",
    `will be missed, because that time has passed; ${remedy}`,
  );
  const skipped = followers(edit, at).flatMap((runs) =>
    effectOn(runs, "stale", `will be skipped, unless ${after.id} is backfilled first`),
  );
  return {
    dropped: [{ schedule: after.id, timezone: after.timezone, at, until: at, count: 1 }],
    effects: [...own, ...skipped],
  };
}

function staleRuns(edit: Retiming, at: UnixMillis): readonly RunEffect[] {
  const predicate = `will come before the next run of ${edit.after.id}, and follow an older one`;
  return followers(edit, at).flatMap((runs) => effectOn(runs, "stale", predicate));
}

/** The first run of each dependent schedule from `at` on, if this one has no time in between. */
function followers({ view, after, now, newNext, repeated }: Retiming, at: UnixMillis) {
  // A time that repeats the last run's period does not replace the one at `at`.
  const replacement = repeated && newNext ? nextInstant(after, newNext) : newNext;
  const next = replacement ?? Number.POSITIVE_INFINITY;
  return dependents(view, after)
    .filter((one) => !one.inheritsTimes || one.needs?.[0] !== after.id)
    .map((of) => {
      const due = nextInstant(of, Math.max(now, at - 1) as UnixMillis);
      return { of, instants: due !== null && due < next ? [due] : [] };
    });
}

function lastRunEffects(edit: Retiming): readonly RunEffect[] {
  const { view, after: of, newNext, repeated, unexcepted } = edit;
  if (repeated && newNext && hasSucceeded(view, of, repeated.at)) {
    const predicate = `will be the second one of its ${repeated.unit}`;
    return effectOn({ of, instants: [newNext] }, "repeated", predicate);
  }
  if (unexcepted === undefined || runAt(view, of, unexcepted)) return [];
  const remedy = backfillCommand(of.id, localDate(unexcepted, of.timezone));
  const predicate = `is no longer excepted, but its time has passed; to run it: ${remedy}`;
  return effectOn({ of, instants: [unexcepted] }, "owed", predicate);
}

const backfillCommand = (name: string, from: string, to = from): string =>
  `nl schedule backfill ${name} --from ${from} --to ${to}`;
