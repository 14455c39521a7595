import { reachedAt } from "../../calendar/wall-clock.ts";
import { parseTime, type TimeContext } from "../../documents/parse-time.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timers } from "../../platform/timers.ts";
import { type Calendar, extendedTo, nextInstant } from "../calendar/instants.ts";
import type { Timing } from "../model/schedule.ts";

/** Leaves space for the longest interval after the start of Unix time. */
const EARLIEST = Date.UTC(1972, 0, 1);
const OFFSET = /:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;
const TIMES_MAX = 10_000;
/** Finding a cron time is slow, so other work gets a turn after this many. */
const TIMES_PER_TURN = 16;

type Range = { readonly from: string; readonly to: string };

type Context = {
  readonly now: UnixMillis;
  readonly timers: Pick<Timers, "after">;
  /** The wall time of the run that other time zone rules have put at this instant, if any. */
  readonly movedWall?: (at: UnixMillis) => number | undefined;
};

export type BackfillTimes = {
  /** Yields these times, also those from before an interval schedule was created. */
  readonly timing: Timing;
  readonly times: readonly UnixMillis[];
};

/** The scheduled times in an inclusive range of the schedule's time zone, up to `now`. */
export async function backfillTimes(
  schedule: Calendar,
  range: Range,
  { now, timers, movedWall }: Context,
): Promise<Result<BackfillTimes, NlError>> {
  const bounds = boundsOf(range, { now, timezone: schedule.timezone, prefersDate: true });
  if (!bounds.ok) return bounds;
  const { from, to, isInstant } = bounds.value;
  // Hints and the dashboard name one run by its instant.
  const wall = isInstant ? movedWall?.(from as UnixMillis) : undefined;
  const moved = wall === undefined ? undefined : reachedAt(wall, schedule.timezone);
  const before = ((moved ?? from) - 1) as UnixMillis;
  const until = moved ?? Math.min(to, now);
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
  context: TimeContext,
): Result<{ readonly from: number; readonly to: number; readonly isInstant: boolean }, NlError> {
  const [first, last] = [parseTime(range.from, context), parseTime(range.to, context)];
  if (!first.ok) return invalid(`from: "${range.from}" ${first.error}`, "");
  if (!last.ok) return invalid(`to: "${range.to}" ${last.error}`, "");
  const [{ from }, { to }] = [first.value, last.value];
  if (from < EARLIEST) return invalid(`from: "${range.from}" is not a date since 1972`, "");
  if (from > to) return invalid(`from (${range.from}) is after to (${range.to})`, "swap them");
  return ok({ from, to, isInstant: range.from === range.to && OFFSET.test(first.value.text) });
}

const invalid = (message: string, hint: string) => failWith("invalid_argument", message, hint);
