import type { Schedule } from "../../engine/client/client.ts";
import { shortestSpan } from "../../engine/ui/view/schedule-text.ts";
import { zonedTime } from "../print/zoned-time.ts";

/** `15 2 * * *`, `every 10m`, or the time of a one-off schedule. */
export function whenText({ definition }: Schedule): string {
  if (definition === undefined) return "";
  const { cron, everyMillis, at, timezone } = definition;
  if (cron !== "") return cron;
  return everyMillis > 0 ? `every ${shortestSpan(everyMillis)}` : `at ${zonedTime(at, timezone)}`;
}
