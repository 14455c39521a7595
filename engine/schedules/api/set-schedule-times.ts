import {
  SchedulesService,
  type SetScheduleTimesRequest,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { inNameOf, ownerName } from "../../api/access/as-owner.ts";
import { rejectNewRuns } from "../../api/access/authorize-start.ts";
import { needsLevel } from "../../api/access/errors.ts";
import { badSpec } from "../../api/http/input.ts";
import type { Handler } from "../../api/operations/handler.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { specError } from "../../documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { SHARED_TIMES_LEVEL } from "../../model/feature-level.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { rejectSchedule } from "../documents/schedule-rules.ts";
import { parseTriggers } from "../documents/trigger-fields.ts";
import { whenFromWire } from "../model/schedule-message.ts";
import { groupOptions, pickOptions } from "../model/schedule-options.ts";
import { pickTriggers } from "../model/triggers.ts";
import { allHeirs, declaredTiming, rejectNeeds } from "../state/needs-graph.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";
import { compareSchedule } from "./compare-schedule.ts";
import { editEffects } from "./edits/edit-effects.ts";
import { firstTime } from "./put-schedule.ts";
import { rejectChecks } from "./reject-checks.ts";
import { retryOvertaken } from "./retry-overtaken.ts";
import { rejectOutsider } from "./schedule-access.ts";
import { timesAfter } from "./times-after.ts";

/**
 * Runs on the leader. The request can express nothing but times. Every other field is copied from
 * the stored schedule, which keeps its owner and its rights.
 */
export const setScheduleTimes: Handler<"setScheduleTimes"> = (context, caller, request) =>
  retryOvertaken(context, request.name, () => changePresentRevision(context, caller, request));

const changePresentRevision: Handler<"setScheduleTimes"> = async (context, caller, request) => {
  const { view } = context.replica;
  const known = view.records(SCHEDULE).get(request.name);
  if (known === undefined) return err(unknownSchedule(request.name));
  const denied =
    rejectCaller(view, caller, known) ??
    needsLevel(view, "a change of times by a team's member", { level: SHARED_TIMES_LEVEL });
  if (denied !== null) return err(denied);
  const planned = withTimes(context, known, request);
  if (!planned.ok) return planned;
  const { value: body } = planned;
  const { principal } = known;
  const { fields } = compareSchedule(view, body, principal);
  const answer = { index: view.appliedIndex, fields, nextAt: firstTime(context, body) };
  if (fields.length === 0) return ok({ ...answer, effects: [] });
  const invalid = rejectTimes(view, known, { body, fields });
  if (invalid !== null) return err(invalid);
  const edit = { body, principal, now: context.replica.clockTime(), planned: new Set<string>() };
  const { dropped, effects } = editEffects(view, edit);
  if (request.dryRun) return ok({ ...answer, effects: [...effects] });
  const put = await proposeOne(context, inNameOf(caller, known, known.mayUseAll), {
    body: { ...body, dropped },
    subject: `setting the times of schedule ${known.id}`,
  });
  return put.ok ? ok({ ...answer, index: put.value.index, effects: [...effects] }) : put;
};

/** New times start a schedule as surely as running it does, and also those that inherit them. */
function rejectCaller(view: ClusterView, caller: Caller, known: Schedule): NlError | null {
  const method = SchedulesService.setScheduleTimes.path;
  const rejectStartOf = (schedule: Schedule): NlError | null =>
    rejectOutsider(caller, method, schedule) ??
    rejectNewRuns(view, caller, { method, schedule, rejectOtherWork: () => null });
  const denied = rejectStartOf(known);
  if (denied !== null) return denied;
  const heir = allHeirs(view, known).find((one) => rejectStartOf(one) !== null);
  if (heir === undefined) return null;
  return nlError(
    "forbidden",
    `schedule ${heir.id} takes its times from ${known.id}, and you may not change those of ${heir.id}`,
    `${ownerName(heir)} can share it with "team: ${known.team ?? "NAME"}", or give it times of its own`,
  );
}

function withTimes(
  { replica }: ApiContext,
  known: Schedule,
  request: SetScheduleTimesRequest,
): Result<PutSchedule, NlError> {
  const present = storedPut(known);
  if ([request.cron, request.everyMillis, request.at].filter(Boolean).length > 1)
    return err(badSpec(specError("cron", "set exactly one of cron, every and at")));
  const parsed = parseTriggers({ except: request.except });
  if (!parsed.ok) return err(badSpec(parsed.error));
  const wanted = {
    ...pickTriggers({ ...known, except: parsed.value.except }),
    when: whenFromWire(request),
    timezone: request.timezone || present.order.timezone,
  };
  const jobs = scheduledSpecs(known.jobs);
  const error = rejectSchedule({ ...present.order, ...wanted, name: known.id, paused: null, jobs });
  if (error !== null) return err(badSpec(error));
  const times = timesAfter({ known, companions: [] }, wanted, replica.clockTime());
  if (!times.ok) return times;
  const { nextAt, nextWall, ...calendar } = times.value;
  const order = { ...present.order, ...calendar };
  return ok({ ...present, order, nextAt, nextWall, timeAheadMillis: replica.timeAheadMillis() });
}

/** The command that would leave the schedule as it is. */
function storedPut(known: Schedule): PutSchedule {
  const { id: name, jobs, startsAt, nextAt, mayUseAll, parameters, source, revision } = known;
  const { run, ...grouped } = groupOptions(pickOptions(known));
  return {
    kind: "put-schedule",
    name,
    order: { ...run, ...pickTriggers(known), ...declaredTiming(known), startsAt, jobs },
    ...grouped,
    paused: null,
    nextAt,
    mayUseAll,
    parameters,
    source,
    revision,
  };
}

function rejectTimes(
  view: ClusterView,
  known: Schedule,
  { body, fields }: { readonly body: PutSchedule; readonly fields: readonly string[] },
): NlError | null {
  const rejection = rejectNeeds(view, { ...known, ...body.order });
  if (rejection !== null) return rejectionError(rejection);
  const put = { request: { dryRun: false }, fields, present: storedPut(known) };
  const failed = rejectChecks(view, body, put);
  const hint = `choose other times, or let ${ownerName(known)} make this change`;
  return failed && { ...failed, hint };
}
