import type { Schedule } from "../../engine/client/client.ts";
import { shortestSpan, withTriggers } from "../../engine/ui/view/schedule-text.ts";
import { zonedTime } from "../print/zoned-time.ts";

/** `15 2 * * *`, `every 10m`, or the time of a one-off schedule. */
export function whenText({ definition }: Schedule): string {
  if (definition === undefined) return "";
  const { cron, everyMillis, at, timezone, triggers } = definition;
  if (everyMillis > 0) return withTriggers(`every ${shortestSpan(everyMillis)}`, triggers);
  return withTriggers(at === 0 ? cron : `at ${zonedTime(at, timezone)}`, triggers);
}

export const lastSuccessText = ({ definition, lastSuccessAt }: Schedule): string =>
  lastSuccessAt === 0 ? "-" : zonedTime(lastSuccessAt, definition?.timezone ?? "UTC");

/** `no_success_for 26h, running_for 2h`; empty without rules. */
export function alertRulesText({ definition }: Schedule): string {
  const rules = [
    ["no_success_for", definition?.noSuccessForMillis ?? 0],
    ["running_for", definition?.runningForMillis ?? 0],
  ] as const;
  return rules
    .filter(([, millis]) => millis > 0)
    .map(([field, millis]) => `${field} ${shortestSpan(millis)}`)
    .concat(definition?.alertFailing ? [`failing ${definition.failingRuns ?? ""}`.trim()] : [])
    .concat(definition?.doneBy ? [`done_by ${definition.doneBy}`] : [])
    .concat(definition?.doneFrom ? [`done_from ${definition.doneFrom}`] : [])
    .concat(definition?.remindMillis ? [`remind ${shortestSpan(definition.remindMillis)}`] : [])
    .join(", ");
}

export function keepFields({ definition }: Schedule): readonly (readonly [string, string])[] {
  const { keepRuns, keepMillis } = definition ?? {};
  if (keepRuns !== undefined) return [["keep", keepRuns === 1 ? "1 run" : `${keepRuns} runs`]];
  return keepMillis === undefined ? [] : [["keep", shortestSpan(keepMillis)]];
}

/** Null if the schedule has no further time. */
export function nextRunText({ definition, nextAt, pausedUntil }: Schedule): string | null {
  const timezone = definition?.timezone ?? "UTC";
  if (pausedUntil !== undefined) return `paused until ${zonedTime(pausedUntil, timezone)}`;
  if (definition?.paused === true) return "paused";
  return nextAt === 0 ? null : zonedTime(nextAt, timezone);
}
