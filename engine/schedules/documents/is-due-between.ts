import type { UnixMillis } from "../../model/ids.ts";
import { nextInstant } from "../calendar/instants.ts";

/** Whether a valid cron expression has a time after `afterMillis`, up to and including `untilMillis`. */
export function isDueBetween(
  { cron, timezone }: { readonly cron: string; readonly timezone: string },
  afterMillis: number,
  untilMillis: number,
): boolean {
  const startsAt = afterMillis as UnixMillis;
  const at = nextInstant({ when: { kind: "cron", cron }, timezone, startsAt }, startsAt);
  return at !== null && at <= untilMillis;
}
