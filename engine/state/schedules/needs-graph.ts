import type { UnixMillis } from "../../model/ids.ts";
import { SCHEDULE_DEFAULTS, type Timing } from "../../model/schedule.ts";
import { orderByNeeds } from "../../model/triggers/order-by-needs.ts";
import { changedTriggers } from "../../model/triggers/triggers.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Rejection } from "../command.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

type Named = Pick<Schedule, "id" | "principal">;
type Wanted = Named & Pick<Schedule, "when" | "needs">;

/** Checks a new definition against the other schedules. Those in `planned` count as valid. */
export function rejectNeeds(
  view: ClusterView,
  wanted: Wanted,
  planned: ReadonlySet<string> = new Set(),
): Rejection | null {
  const { id: name, principal, when, needs = [] } = wanted;
  const schedules = view.records(SCHEDULE);
  // The stored schedules have no cycle, so only a new need of a needed schedule can close one.
  const added = needs.filter((one) => !schedules.get(name)?.needs?.includes(one));
  const isNeeded = added.includes(name) || view.needs.dependents(name).length > 0;
  const order = orderByNeeds(isNeeded ? [name] : [], (one) => {
    if (one === name) return added;
    return planned.has(one) ? [] : schedules.get(one)?.needs;
  });
  if (!order.ok) return { kind: "needs-cycle", cycle: order.error };
  const needed = needs.find(
    (one) => !planned.has(one) && schedules.get(one)?.principal !== principal,
  );
  if (needed !== undefined) {
    return { kind: schedules.has(needed) ? "foreign-need" : "unknown-need", name, needed };
  }
  if (when.kind !== "none") return null;
  const [first] = needs;
  if (first === undefined) {
    const heir = heirs(view, wanted).find(({ id }) => !planned.has(id));
    return heir === undefined ? null : { kind: "no-times", name: heir.id, needed: name };
  }
  const hasTimes = planned.has(first) || schedules.get(first)?.when.kind !== "none";
  return hasTimes ? null : { kind: "no-times", name, needed: first };
}

/** The schedules that need this one. Those of a former owner do not count. */
export const dependents = (view: ClusterView, { id, principal }: Named): readonly Schedule[] =>
  view.needs.dependents(id).filter((other) => other.principal === principal);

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
  for (const heir of heirs(applying.state, stored)) {
    if (isSameTiming(heir, stored)) continue;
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

/** The schedules that take their times from this one, also through others. */
export function allHeirs(view: ClusterView, schedule: Named): readonly Schedule[] {
  const found = new Set(heirs(view, schedule));
  // Iterating over a set also visits what is added meanwhile.
  for (const heir of found) for (const next of heirs(view, heir)) found.add(next);
  return [...found];
}

/** The schedules that take their times directly from this one. */
const heirs = (view: ClusterView, schedule: Named): readonly Schedule[] =>
  dependents(view, schedule).filter((one) => one.inheritsTimes && one.needs?.[0] === schedule.id);

export const isSameTiming = (one: Timing, other: Timing): boolean =>
  one.timezone === other.timezone &&
  one.startsAt === other.startsAt &&
  Object.values(one.when).join() === Object.values(other.when).join();
