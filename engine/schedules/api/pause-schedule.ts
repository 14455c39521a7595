import {
  type PauseScheduleRequest,
  type RunEffect,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import type { Handler } from "../../api/operations/handler.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { err, ok } from "../../lib/result.ts";
import { utcTime } from "../../lib/time/local-time.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { SCHEDULE } from "../state/schedule.ts";
import { resumeEffects } from "./edits/resume-effects.ts";
import { mayChangeAsOwner } from "./schedule-access.ts";

/** Later times have no four-digit year. */
const END_MAX = Date.UTC(9999, 0, 1);

export const pauseSchedule: Handler<"pauseSchedule"> = async (context, caller, request) => {
  const { name, paused, noCatchUp = false } = request;
  const { view } = context.replica;
  const now = context.replica.clockTime();
  const before = view.records(SCHEDULE).get(name);
  if (before === undefined) return err(unknownSchedule(name));
  const invalid = rejectEnd(request, now);
  if (invalid !== null) return err(invalid);
  const method = SchedulesService.pauseSchedule.path;
  const mayChangeAny = mayChangeAsOwner(context, caller, { method, name });
  const until = noCatchUp ? now : request.until;
  const after = {
    ...before,
    paused,
    ...(noCatchUp && { missesUntil: now, endedPauses: undefined }),
  };
  const effects: readonly RunEffect[] =
    before.paused && !paused ? resumeEffects({ view, now, before, after }) : [];
  const changed = await proposeOne(context, caller, {
    body: { kind: "pause-schedule", name, paused, mayChangeAny, until, clockAt: now },
    subject: `${paused ? "pausing" : "resuming"} schedule ${name}`,
  });
  if (!changed.ok) return changed;
  return ok({ ...changed.value, effects: changed.value.existed ? [] : [...effects] });
};

function rejectEnd(request: PauseScheduleRequest, now: number): NlError | null {
  const { paused, until, noCatchUp } = request;
  if (until === undefined && !noCatchUp) return null;
  if (paused ? noCatchUp : until !== undefined)
    return nlError("invalid_argument", "until is for a pause, and no_catch_up for a resumption");
  if (until !== undefined && (until <= now || until > END_MAX)) {
    const message = `the end of the pause must be in the future; the cluster's time is ${utcTime(now)}`;
    return nlError("invalid_argument", message, "give a later time, or a duration such as 2h");
  }
  return null;
}
