import { utcTime } from "../../../lib/time/local-time.ts";
import { validNeed } from "../may-need.ts";
import { type NeedsStatus, statusOfEachNeed } from "../needs-status.ts";
import { heldCursor } from "../runs/held-cursor.ts";
import { isPolling } from "../runs/polling.ts";
import { firstWithoutNeed } from "../runs/read-runs.ts";
import { obstacleText } from "../runs/run-outcome.ts";
import type { BlockedRun } from "../schedule.ts";
import { type PresentTimes, substitutesFor } from "../substitutes.ts";
import type { Watched } from "./schedule-health.ts";

/** A time whose work has not been done, for `nl explain` and the alert `stuck`. Apply never reads it. */
export type OwedTime = {
  readonly at: number;
  /** What stands for it: a run that waits for its needs, a job, an entry of the queue, or only its record. */
  readonly kind: "blocked" | "job" | "queued" | "record";
  readonly detail: string;
  /** The last start of one of its jobs, as the cluster's time. */
  readonly startedAt?: number | null;
  /** It was skipped because a needed run did not take place. */
  readonly lackedNeed?: boolean;
};

/** A broken need is invalid or paused, or has failed and is no poll, with which the next could catch up. */
type OwedToNeed = OwedTime & { readonly isBroken: boolean };

const DAY_MILLIS = 24 * 3_600_000;

/** Undefined if the run is about to start or to be skipped. */
export function owedToNeeds(
  { view, schedule }: Watched,
  run: BlockedRun,
  times: PresentTimes,
): OwedToNeed | undefined {
  const substitutes = substitutesFor(view, { schedule, run, times });
  const statuses = statusOfEachNeed(view, schedule, { ...run, substitutes });
  const isBroken = ({ kind, needed }: NeedsStatus): boolean => {
    const need = kind === "stuck" && validNeed(view, schedule, needed?.schedule ?? "");
    return need === undefined || (need !== false && (need.paused || !isPolling(view, need)));
  };
  const [first] = statuses;
  if (first?.kind !== "stuck" && first?.kind !== "waiting") return undefined;
  const broken = statuses.find(isBroken);
  const { at } = run;
  const remedy = `to release or cancel it, see: nl explain ${schedule.id}`;
  const detail = `the run of ${utcTime(at)} is waiting for ${(broken ?? first).detail}; ${remedy}`;
  return { at, kind: "blocked", isBroken: broken !== undefined, detail };
}

/** The first time since a run last started that was skipped because a needed run did not take place. */
export function lackingNeed({ view, schedule }: Watched): OwedTime | undefined {
  const skipped = firstWithoutNeed(view, schedule);
  if (skipped === undefined) return undefined;
  const { at } = skipped;
  const detail = `work has been held back since the run of ${utcTime(at)}: ${obstacleText(skipped)}`;
  return { at, kind: "record", detail };
}

/** The first time that a held cursor has not passed. It is stuck when the held runs span a day. */
export function heldCursorTime({
  view,
  schedule,
}: Watched): (OwedTime & { readonly isStuck: boolean; readonly isEmpty: boolean }) | undefined {
  const { oldest, newest } = heldCursor(view, schedule) ?? {};
  if (!oldest || !newest) return undefined;
  const { at } = oldest;
  const isStuck = newest.at - at >= DAY_MILLIS;
  const detail = `the cursor has been held since the run of ${utcTime(at)}: ${obstacleText(newest)}`;
  return { at, kind: "record", isStuck, isEmpty: newest.isEmpty === true, detail };
}
