import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { lastPolledAt } from "../../runs/polling.ts";
import { runAt } from "../../runs/read-runs.ts";
import { historyOf } from "../../runs/run-history.ts";
import { SCHEDULED_RUN } from "../../runs/scheduled-run.ts";
import type { Schedule } from "../../schedules/schedule.ts";

const HOUR_MILLIS = 3_600_000;
const DAY_MILLIS = 24 * HOUR_MILLIS;
/** After a deadline, work is late up to the first delay, and the next day's from the second. */
const [LATE_MILLIS, EARLY_MILLIS] = [4 * HOUR_MILLIS, 12 * HOUR_MILLIS];
const SAMPLES_MAX = 15;
/** The first poll after a deadline also finds a file that was only just late, so it shows less. */
const [SAMPLES_MIN, RARE_POLL_SAMPLES_MIN] = [2, 9];

/**
 * Whether a poll's first success after a missed deadline counts for that deadline. Between the two
 * delays it does, unless over two thirds of the recent successes came in those hours.
 *
 * Example: with `done_by: "09:00"`, a file at 17:00 is late if files usually arrive at 07:00. If they
 * usually arrive at 17:00, it is the next day's. A file at 10:00 is always late.
 */
export function isLateSuccess(
  view: ClusterView,
  schedule: Schedule,
  { at, missedAt }: { readonly at: number; readonly missedAt: number },
): boolean {
  const isBetween = (time: number): boolean => {
    const delay = (((time - missedAt) % DAY_MILLIS) + DAY_MILLIS) % DAY_MILLIS;
    return LATE_MILLIS <= delay && delay < EARLY_MILLIS;
  };
  if (at - missedAt >= EARLY_MILLIS) return false;
  if (!isBetween(at)) return true;
  // A frequent poll has already lost the records of those hours.
  const expiredAt = historyOf(view, schedule)?.unknownUntil ?? 0;
  const wasPolled = Math.max(lastPolledAt(view, schedule, at), expiredAt) >= missedAt;
  const recent = successesFrom(view, schedule, at).take(SAMPLES_MAX).toArray();
  const count = Math.max(recent.length, wasPolled ? SAMPLES_MIN : RARE_POLL_SAMPLES_MIN);
  return 3 * recent.filter(isBetween).length <= 2 * count;
}

/** Newest first. The oldest record has the time of one more. */
function* successesFrom(view: ClusterView, schedule: Schedule, last: number): Generator<number> {
  const { succeeded } = view.index(SCHEDULED_RUN).of(schedule);
  let at: number | undefined = last;
  while (at !== undefined) {
    yield at;
    at = succeeded.before(at) ?? runAt(view, schedule, at as UnixMillis)?.previousAt;
  }
}
