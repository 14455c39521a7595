import { type Calendar, extendedTo, nextInstant } from "../../calendar/instants.ts";
import { endOf, startOf } from "../../calendar/periods.ts";
import { expandTimeWords } from "../../documents/time-words.ts";
import { localTime } from "../../lib/local-time.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timing } from "../../model/schedule.ts";
import type { Timers } from "../../platform/timers.ts";

const TIMES_MAX = 10_000;
/** Finding a cron time is slow, so other work gets a turn after this many. */
const TIMES_PER_TURN = 16;

type Range = { readonly from: string; readonly to: string };

export type BackfillTimes = {
  /** Yields these times, also those from before an interval schedule was created. */
  readonly timing: Timing;
  readonly times: readonly UnixMillis[];
};

/** The scheduled times in an inclusive range of the schedule's time zone, up to `now`. */
export async function backfillTimes(
  schedule: Calendar,
  range: Range,
  { now, timers }: { readonly now: UnixMillis; readonly timers: Pick<Timers, "after"> },
): Promise<Result<BackfillTimes, NlError>> {
  const clock = localTime(now, schedule.timezone);
  const [from, to] = [
    expandTimeWords(range.from, clock, "latest"),
    expandTimeWords(range.to, clock, "latest"),
  ];
  const bounds = boundsOf({ from, to }, schedule.timezone);
  if (!bounds.ok) return bounds;
  const before = (bounds.value.from - 1) as UnixMillis;
  const until = Math.min(bounds.value.to, now);
  const timing = extendedTo(schedule, before);
  const times: UnixMillis[] = [];
  const calendar = { ...timing, except: schedule.except };
  let at = nextInstant(calendar, before);
  for (; at !== null && at <= until; at = nextInstant(calendar, at)) {
    if (times.push(at) > TIMES_MAX) {
      return invalid(`the range has more than ${TIMES_MAX} scheduled times`, "use a shorter range");
    }
    if (times.length % TIMES_PER_TURN === 0) await new Promise<void>((go) => timers.after(0, go));
  }
  if (times.length > 0) return ok({ timing, times });
  const message = `the schedule has no past times from ${range.from} to ${range.to}`;
  return invalid(message, `the range is in its time zone, ${schedule.timezone}`);
}

function boundsOf(
  range: Range,
  timezone: string,
): Result<{ readonly from: number; readonly to: number }, NlError> {
  const from = startOf(range.from, timezone);
  const to = endOf(range.to, timezone);
  const example = `use a date such as 2026-12-01, or a time such as "2026-12-01 18:00"; a week ago is $(date -d '-7 days' +%F)`;
  if (from === null) return invalid(`from: "${range.from}" is not a date since 1972`, example);
  if (to === null) return invalid(`to: "${range.to}" is not a date since 1972`, example);
  if (from > to) return invalid(`from (${range.from}) is after to (${range.to})`, "swap them");
  return ok({ from, to });
}

const invalid = (message: string, hint: string) => failWith("invalid_argument", message, hint);
