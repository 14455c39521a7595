import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { valueText } from "./carried-value.ts";
import { lastSuccess, runAt } from "./read-runs.ts";
import { historyOf } from "./run-history.ts";
import { endValueId } from "./run-state.ts";
import { type HistoryKey, SCHEDULED_RUN } from "./scheduled-run.ts";

/**
 * A backfill receives the cursor as it stood at its time, and never one from a later time. Only a time
 * that the cursor has not passed receives the present value, and may replace it.
 *
 * Example: Monday stored 10, Tuesday was missed, and Wednesday went from 10 to 30. Every backfill of
 * Tuesday or Wednesday receives 10, and one of the Sunday before receives no value. The cursor stays
 * at 30. A backfill of Thursday receives 30, and moves the cursor.
 */
export type BackfillCursor = {
  readonly kind: "present" | "earlier" | "none" | "expired";
  readonly valueId?: string | undefined;
};

export const EXPIRED_CURSOR =
  "the cursor of that time is no longer on record; to load from a position, use nl schedule run --previous-result";

/** For a schedule with `carry`. */
export function backfillCursor(view: ClusterView, key: HistoryKey, at: UnixMillis): BackfillCursor {
  const carried = historyOf(view, key)?.carried;
  const own = runAt(view, key, at);
  const present = { kind: "present", valueId: carried?.valueId } as const;
  // Runs that `needs` releases out of order can leave `carried.at` before a time that has stored.
  if (at > (carried?.at ?? 0) && endValueId(own) === undefined) return present;
  return own?.carry === undefined ? precedingCursor(view, key, at) : earlier(view, own.receivedId);
}

function precedingCursor(view: ClusterView, key: HistoryKey, at: UnixMillis): BackfillCursor {
  const unknownUntil = historyOf(view, key)?.unknownUntil ?? 0;
  const before = view.index(SCHEDULED_RUN).of(key).withCursor.before(at);
  // A success that shows no cursor ran before the schedule had `carry`.
  if ((before ?? lastSuccess(view, key, at)?.at ?? 0) < unknownUntil) return { kind: "expired" };
  const run = before === undefined ? undefined : runAt(view, key, before);
  return earlier(view, endValueId(run) ?? run?.receivedId);
}

const earlier = (view: ClusterView, valueId: string | undefined): BackfillCursor => ({
  kind: valueText(view, valueId) === undefined ? "none" : "earlier",
  valueId,
});
