import { orderByNeeds } from "../../lib/order-by-needs.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Rejection } from "../../state/command.ts";
import { SCHEDULE_DEFAULTS, type Timing } from "../model/schedule.ts";
import { changedTriggers } from "../model/triggers.ts";
import { mayNeed, type NeedParty, needObstacle, validNeed } from "./may-need.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

type Wanted = NeedParty & Pick<Schedule, "when" | "needs">;

/** Checks a new definition against the other schedules. Those in `planned` count as valid. */
export function rejectNeeds(
  view: ClusterView,
  wanted: Wanted,
  planned: ReadonlySet<string> = new Set(),
): Rejection | null {
  const { id: name, when, needs = [] } = wanted;
  const schedules = view.records(SCHEDULE);
  // The stored schedules have no cycle, so only a new need of a needed schedule can close one.
  const added = needs.filter((one) => !schedules.get(name)?.needs?.includes(one));
  const isNeeded = added.includes(name) || view.index(SCHEDULE).dependents(name).length > 0;
  const order = orderByNeeds(isNeeded ? [name] : [], (one) => {
    if (one === name) return added;
    return planned.has(one) ? [] : schedules.get(one)?.needs;
  });
  if (!order.ok) return { kind: "needs-cycle", cycle: order.error };
  for (const needed of needs.filter((one) => !planned.has(one))) {
    const other = schedules.get(needed);
    if (other === undefined) return { kind: "unknown-need", name, needed };
    const obstacle = needObstacle(view, wanted, other);
    if (obstacle !== null) return { kind: "foreign-need", name, needed, ...obstacle };
  }
  return when.kind === "none" ? rejectWithoutTimes(view, wanted, planned) : null;
}

function rejectWithoutTimes(
  view: ClusterView,
  wanted: Wanted,
  planned: ReadonlySet<string>,
): Rejection | null {
  const { id: name, needs = [] } = wanted;
  const [first] = needs;
  if (first === undefined) {
    const heir = ownDependents(view, wanted).find(
      (one) => isHeirOf(one, name) && !planned.has(one.id),
    );
    return heir === undefined ? null : { kind: "no-times", name: heir.id, needed: name };
  }
  const hasTimes = planned.has(first) || view.records(SCHEDULE).get(first)?.when.kind !== "none";
  return hasTimes ? null : { kind: "no-times", name, needed: first };
}

/** The schedules that have a valid need of this one. */
export const dependents = (view: ClusterView, needed: NeedParty): readonly Schedule[] =>
  view
    .index(SCHEDULE)
    .dependents(needed.id)
    .filter((other) => mayNeed(view, other, needed));

/** Only these can block an edit or a removal, because the owner cannot change a colleague's needs. */
export const ownDependents = (
  view: ClusterView,
  { id, principal }: NeedParty,
): readonly Schedule[] =>
  view
    .index(SCHEDULE)
    .dependents(id)
    .filter((other) => other.principal === principal);

/** The timing as the owner defined it. */
export const declaredTiming = (
  schedule: Timing & Pick<Schedule, "inheritsTimes">,
): Pick<Timing, "when" | "timezone"> =>
  schedule.inheritsTimes
    ? { when: { kind: "none" }, timezone: SCHEDULE_DEFAULTS.timezone }
    : { when: schedule.when, timezone: schedule.timezone };

/**
 * Stores a new definition. A schedule without times gets a copy of those of the first one that it
 * needs, so that the leader, backfills and lists treat it like any other. The copies are updated here.
 * `at` is the time by the servers' clocks.
 */
export function putWithTimes(applying: Applying, at: UnixMillis, schedule: Schedule): void {
  const stored = withInheritedTimes(applying, at, schedule);
  applying.put(SCHEDULE, stored);
  for (const heir of outdatedHeirs(applying.state, stored)) {
    putWithTimes(applying, at, { ...heir, ...declaredTiming(heir), revision: applying.index });
  }
}

function withInheritedTimes({ state }: Applying, at: UnixMillis, schedule: Schedule): Schedule {
  const schedules = state.records(SCHEDULE);
  const first = schedules.get(schedule.needs?.[0] ?? "");
  if (schedule.when.kind !== "none" || first === undefined) {
    return { ...schedule, inheritsTimes: undefined };
  }
  const { when, timezone, startsAt } = first;
  const copy = { ...schedule, when, timezone, startsAt, inheritsTimes: true };
  const known = schedules.get(schedule.id);
  if (known && isSameTiming(known, first) && !changedTriggers(known, copy).includes("except")) {
    return { ...copy, nextAt: known.nextAt, nextWall: known.nextWall };
  }
  // Apply has no calendar: `undecidedInstant` finds the first time after this one.
  const lastAt = at > schedule.lastAt ? at : schedule.lastAt;
  return { ...copy, lastAt, nextAt: lastAt, nextWall: undefined };
}

/** Also has the `except` dates of the schedules whose times it inherits, on which no run is released. */
export function withInheritedExcept(view: ClusterView, schedule: Schedule): Schedule {
  const source = schedule.inheritsTimes && validNeed(view, schedule, schedule.needs?.[0] ?? "");
  const inherited = source ? withInheritedExcept(view, source).except : undefined;
  if (inherited === undefined) return schedule;
  return { ...schedule, except: [...new Set([...(schedule.except ?? []), ...inherited])].sort() };
}

/** The schedules that take their times from this one, also through others. */
export function allHeirs(view: ClusterView, schedule: NeedParty): readonly Schedule[] {
  const found = new Set(heirs(view, schedule));
  // Iterating over a set also visits what is added meanwhile.
  for (const heir of found) for (const next of heirs(view, heir)) found.add(next);
  return [...found];
}

/** The schedules that take their times directly from this one. */
export const heirs = (view: ClusterView, schedule: NeedParty): readonly Schedule[] =>
  dependents(view, schedule).filter((one) => isHeirOf(one, schedule.id));

const isHeirOf = ({ inheritsTimes, needs }: Schedule, name: string): boolean =>
  inheritsTimes === true && needs?.[0] === name;

/** The heirs that get new times when this schedule is stored. */
export const outdatedHeirs = (view: ClusterView, schedule: Schedule): readonly Schedule[] =>
  heirs(view, schedule).filter((heir) => isOutdatedCopy(heir, schedule));

/** Whether this schedule or an heir has missed a change of times, while its need was invalid. */
export function hasOutdatedTimes(view: ClusterView, schedule: Schedule): boolean {
  const source = schedule.inheritsTimes && validNeed(view, schedule, schedule.needs?.[0] ?? "");
  return (source && isOutdatedCopy(schedule, source)) || outdatedHeirs(view, schedule).length > 0;
}

/** If the source loses its times, a colleague's heir keeps its copy. It would otherwise stop silently. */
const isOutdatedCopy = (heir: Timing, source: Timing): boolean =>
  source.when.kind !== "none" && !isSameTiming(heir, source);

export const isSameTiming = (one: Timing, other: Timing): boolean =>
  one.timezone === other.timezone &&
  one.startsAt === other.startsAt &&
  Object.values(one.when).join() === Object.values(other.when).join();
