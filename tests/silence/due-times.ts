import { DAY, dateOf, HOUR, MINUTE, type Plan, type Scenario, START, timesOf } from "./scenario.ts";

export type DueTime = { readonly at: number; readonly next: number; readonly isFrequent: boolean };

/** The cluster needs this long to act, also after it has returned. */
export const SLACK = 4 * MINUTE;

/** The times of a plan that must get a result, according to the manual. */
export function dueTimes(scenario: Scenario, plan: Plan): readonly DueTime[] {
  const reach = plan.calendar.dates ? 62 * DAY : 8 * DAY;
  const all = timesOf(plan.calendar, START - reach, scenario.end + reach).filter(
    (at) => !plan.except?.includes(dateOf(at)),
  );
  return all.flatMap((at, i) => {
    if (at <= START || at >= scenario.end || isPaused(scenario, plan, [at, at])) return [];
    const [previous = -Infinity, next = Infinity] = [all[i - 1], all[i + 1]];
    const gap = Math.min(at - previous, next - at);
    if (gap <= 25 * HOUR && isHolidayOfNeed(scenario, plan, at)) return [];
    return { at, next, isFrequent: gap <= HOUR };
  });
}

export const isPaused = (
  { disturbances }: Scenario,
  { name }: Plan,
  [from, until]: readonly [number, number],
): boolean =>
  disturbances.some((one) => one.schedule === name && one.from <= until && from <= one.until);

/** When a time must have a result or a message, if its wait began at `since`. */
export function deadlineOf(scenario: Scenario, plan: Plan, time: DueTime, since = time.at): number {
  let deadline = graceEnd(plan, time, since) + SLACK;
  for (const { kind, from, until, millis = 0 } of scenario.disturbances) {
    // After a correction, the cluster's time runs slowly until the clocks have caught up.
    if (kind === "ahead" && from < deadline && since < until + 11 * millis) deadline += millis;
    const isDown = kind === "outage" || kind === "sleep" || kind === "election";
    if (isDown && from <= deadline && deadline <= until + SLACK) deadline = until + SLACK;
  }
  return deadline;
}

/** `no_success_for` counts from the next time if its period would end before that. */
function graceEnd({ noSuccessHours }: Plan, { next, isFrequent }: DueTime, since: number): number {
  if (!isFrequent) return since + DAY;
  if (noSuccessHours) return Math.max(next, since) + Math.max(DAY, noSuccessHours * HOUR) + HOUR;
  return since + DAY + HOUR;
}

function isHolidayOfNeed({ plans }: Scenario, { need }: Plan, at: number): boolean {
  const { calendar, except } = plans.find(({ name }) => name === need) ?? {};
  const needed = calendar && except && timesOf(calendar, at - 8 * DAY, at + 1).at(-1);
  return needed !== undefined && except?.includes(dateOf(needed)) === true;
}
