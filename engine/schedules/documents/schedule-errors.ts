import { errorsAmong, type FailedCheck } from "../../documents/checks.ts";
import { specChecks } from "../../documents/flows/step-checks.ts";
import { isCrontabLine } from "../../model/jobs/spec-kinds.ts";
import { timesPerYear } from "../calendar/times-per-year.ts";
import type { When } from "../model/schedule.ts";
import {
  hasCursor,
  isPoll,
  outcomeChecks,
  type ReviewedSchedule,
  reportsEmptyRuns,
  TO_BE_ALERTED,
} from "./outcome-checks.ts";

/** What the checks of a dependent know about a schedule that it needs. */
export type NeedFacts = {
  readonly when: When;
  readonly needs?: readonly string[] | undefined;
  readonly hasPoll: boolean;
  readonly hasCursor: boolean;
};

/** Undefined for a schedule that is not known, which fails no check. */
export type FindNeed = (name: string) => NeedFacts | undefined;

/** Calendars that differ by less have the same period, such as 30 days and a month. */
const SAME_RATE_FACTOR = 1.05;

/**
 * The errors in a schedule's steps and needs. `fieldErrors` has those of its file, and `emptySandbox`
 * the one that depends on the cluster's job defaults.
 */
export function scheduleErrors(schedule: ReviewedSchedule, find: FindNeed): readonly FailedCheck[] {
  const { jobs, accept } = schedule;
  if (jobs.some(({ spec }) => isCrontabLine(spec))) return [];
  const own = errorsAmong([...specChecks(jobs), ...outcomeChecks(schedule)], accept);
  return [...own, ...needErrors(schedule, find)];
}

export function needErrors(
  schedule: Omit<ReviewedSchedule, "jobs">,
  find: FindNeed,
): readonly FailedCheck[] {
  const checks = [...quietNeed(schedule, find), ...partialPeriods(schedule, find)];
  return errorsAmong(checks, schedule.accept);
}

export const stepFacts = (jobs: ReviewedSchedule["jobs"]) => ({
  hasPoll: jobs.some(isPoll),
  hasCursor: hasCursor({ jobs }),
});

export function needsAmong(schedules: readonly ReviewedSchedule[]): FindNeed {
  const byName = new Map(schedules.map((one) => [one.name, { ...one, ...stepFacts(one.jobs) }]));
  return (name) => byName.get(name);
}

function quietNeed(schedule: Omit<ReviewedSchedule, "jobs">, find: FindNeed): FailedCheck[] {
  const { needs = [] } = schedule;
  if (needs.length < 2 || reportsEmptyRuns(schedule)) return [];
  const quiet = needs.filter((name) => mayBeEmpty(name, find));
  if (quiet.length === 0) return [];
  const sentence =
    `the schedule is skipped while ${quiet.join(" or ")} has only empty runs, even if another need has ` +
    `work; remove that need, or ${TO_BE_ALERTED}`;
  return [{ name: "quiet-need", sentence }];
}

/** A run that needs an empty run is empty too. Each schedule is visited once, also in a cycle. */
function mayBeEmpty(name: string, find: FindNeed): boolean {
  const names = new Set([name]);
  for (const one of names) {
    const { hasPoll = false, needs = [] } = find(one) ?? {};
    if (hasPoll) return true;
    for (const next of needs) names.add(next);
  }
  return false;
}

/** With a cursor, the latest run has also done the work of those that failed. */
function partialPeriods(dependent: Pick<NeedFacts, "when" | "needs">, find: FindNeed) {
  const { needs = [] } = dependent;
  const rate = needs.length === 0 ? 0 : rateOf(dependent, find);
  if (rate === 0) return [];
  return needs.flatMap((name): FailedCheck[] => {
    const needed = find(name);
    if (needed === undefined || needed.hasCursor) return [];
    if (rateOf(needed, find) <= rate * SAME_RATE_FACTOR) return [];
    const sentence =
      `${name} runs more often, and only its latest run counts, so a run starts even if earlier ` +
      `ones have failed; give ${name} a cursor with carry, or give both the same times`;
    return [{ name: "partial-period", sentence }];
  });
}

/** A schedule without times has those of its first need. The needs may still contain a cycle. */
function rateOf(schedule: Pick<NeedFacts, "when" | "needs">, find: FindNeed): number {
  const visited = new Set<string>();
  let one: typeof schedule | undefined = schedule;
  while (one?.when.kind === "none") {
    const [first]: readonly string[] = one.needs ?? [];
    if (first === undefined || visited.has(first)) return 0;
    visited.add(first);
    one = find(first);
  }
  return one === undefined ? 0 : timesPerYear(one.when);
}
