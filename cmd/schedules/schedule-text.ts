import type { Schedule } from "../../engine/client/client.ts";
import { changedOptions, optionFields } from "../../engine/schedules/model-definition.ts";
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
  const rules = changedOptions(definition ?? {}, {}).filter(({ field }) => field === "alert");
  // Of the two options of `failing`, the later one has the number.
  const byPart = new Map(rules.map((row) => [row.part, row]));
  return [...byPart]
    .map(([part, { key, type }]) => {
      const value = definition?.[key];
      if (type === "boolean") return part;
      return `${part} ${type === "duration" ? shortestSpan(Number(value)) : value}`;
    })
    .join(", ");
}

/** The fields that `nl schedule get` words itself. `-o yaml` alone has `catch_up` and `jitter`. */
const NOT_PLAIN = ["description", "overlap", "catch_up", "jitter", "keep", "team", "alert"];

/** The other fields with options, as a file has them. */
export const plainFields = ({ definition }: Schedule): readonly (readonly [string, string])[] =>
  Object.entries(optionFields(definition ?? {}))
    .filter(([field]) => !NOT_PLAIN.includes(field))
    .map(([field, value]) => [field, [value].flat().join(", ")]);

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
