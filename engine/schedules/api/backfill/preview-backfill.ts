import type { BackfillScheduleRequest, RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { runInSlices } from "../../../api/history/slices.ts";
import type { Caller } from "../../../api/pipeline/caller.ts";
import type { ApiContext } from "../../../api/pipeline/context.ts";
import { ok, type Result } from "../../../lib/result.ts";
import { localDate, localTime } from "../../../lib/time/local-time.ts";
import { failWith, type NlError } from "../../../model/error-code.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { backfillCursor, EXPIRED_CURSOR } from "../../state/runs/backfill-cursor.ts";
import { carries } from "../../state/runs/carry.ts";
import { runAt } from "../../state/runs/read-runs.ts";
import { recordedTime } from "../../state/runs/recorded-time.ts";
import type { Schedule } from "../../state/schedule.ts";
import { backfillTimes } from "../backfill-times.ts";
import { effectOn } from "../edits/run-effect.ts";
import { misdatedRuns, unreleasedRuns } from "../edits/waiting-effects.ts";
import { type PlannedTimes, planTimes, type Range } from "./plan-times.ts";

type Wanted = Omit<Range, "wholeDates"> & {
  readonly schedule: Schedule;
  readonly request: BackfillScheduleRequest;
};

type Preview = PlannedTimes & { readonly maxParallel: number };

/** What a backfill will do. A dry run prints it, and a real one stores it. */
export async function previewBackfill(
  context: ApiContext,
  caller: Caller,
  wanted: Wanted,
): Promise<Result<Preview, NlError>> {
  const { schedule, request, times } = wanted;
  const range = { ...wanted, wholeDates: await wholeDates(context, wanted) };
  const { view } = context.replica;
  const planned = await runInSlices(context, caller, planTimes(view, schedule, range));
  if (!planned.ok) return planned;
  const { running, effects } = planned.value;
  const carried = cursorEffects(view, wanted, running);
  if (!carried.ok) return carried;
  return ok({
    ...planned.value,
    maxParallel: request.maxParallel || 1,
    effects: [
      ...effects,
      ...carried.value,
      ...unreleasedRuns(view, schedule, times),
      ...misdatedRuns(view, schedule, wanted.rerunsSteps ? [] : running),
    ],
  });
}

/** A range can begin and end within a date. */
async function wholeDates(
  { replica, platform: { timers } }: ApiContext,
  { schedule, times }: Wanted,
): Promise<readonly UnixMillis[]> {
  const dateOf = (at = 0): string => localDate(at, schedule.timezone);
  let all = times;
  for (const date of new Set([dateOf(times[0]), dateOf(times.at(-1))])) {
    const now = replica.clockTime();
    const found = await backfillTimes(schedule, { from: date, to: date }, { now, timers });
    all = found.ok
      ? [...all, ...found.value.times.map((at) => recordedTime(replica.view, schedule, at))]
      : all.filter((at) => dateOf(at) !== date);
  }
  return [...new Set(all)].sort((a, b) => a - b);
}

/** A time that has never run continues from the one before it, so it is named only if it is first. */
function cursorEffects(
  view: ClusterView,
  { schedule, rerunsSteps }: Wanted,
  running: readonly UnixMillis[],
): Result<readonly RunEffect[], NlError> {
  if (rerunsSteps || !carries(schedule)) return ok([]);
  const starts = running.filter((at, i) => i === 0 || runAt(view, schedule, at)?.carry);
  const { expired: [expired] = [], none: instants = [] } = Object.groupBy(
    starts,
    (at) => backfillCursor(view, schedule, at).kind,
  );
  if (expired !== undefined) {
    const message = `the run for ${localTime(expired, schedule.timezone)}: ${EXPIRED_CURSOR}`;
    return failWith("expired", message, "or start the range at a later time");
  }
  const predicate = "will start without a cursor, because the schedule had none at that time";
  return ok(effectOn({ of: schedule, instants }, "carried", predicate));
}
