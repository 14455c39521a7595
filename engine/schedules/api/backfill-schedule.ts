import {
  type BackfillScheduleRequest,
  type BackfillTime,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { rejectNewRuns } from "../../api/access/authorize-start.ts";
import { maySeeValues } from "../../api/jobs/redact-job.ts";
import { notAnId } from "../../api/jobs/resolve-job.ts";
import type { Handler } from "../../api/operations/handler.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { isAbsoluteTime } from "../../documents/parse-time.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { BACKFILL_NEEDS_LEVEL } from "../../model/feature-level.ts";
import { isJobId, type UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { BACKFILL_PARALLEL_MAX } from "../model/schedule.ts";
import { BACKFILL, type BackfillPlan, rerunsSteps } from "../state/backfill.ts";
import { withInheritedExcept } from "../state/needs-graph.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { carries } from "../state/runs/carry.ts";
import { isBeforeRecords, runAt } from "../state/runs/read-runs.ts";
import { movedWall, recordedTime } from "../state/runs/recorded-time.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";
import { backfillNotes } from "./backfill/backfill-notes.ts";
import { previewBackfill } from "./backfill/preview-backfill.ts";
import { type LackingTime, rejectUnmetNeeds } from "./backfill/reject-unmet-needs.ts";
import { backfillTimes } from "./backfill-times.ts";
import { backfilledSteps } from "./backfilled-steps.ts";
import { retryOvertaken } from "./retry-overtaken.ts";
import { mayChangeAsOwner, rejectOutsider } from "./schedule-access.ts";
import { backfillMessage } from "./schedule-message.ts";

const DAY_MILLIS = 86_400_000;

/** Runs on the leader. Returns when the backfill is stored; the leader then starts its runs. */
export const backfillSchedule: Handler<"backfillSchedule"> = (context, caller, request) =>
  retryOvertaken(context, request.name, () => startBackfill(context, caller, request));

const startBackfill: Handler<"backfillSchedule"> = async (context, caller, request) => {
  const { replica, platform } = context;
  const { name, backfillId, dryRun } = request;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  const rejection =
    rejectCaller(replica.view, caller, schedule) ?? rejectOptions(schedule, request);
  if (rejection !== null) return err(rejection);
  const found = await backfillTimes(withInheritedExcept(replica.view, schedule), request, {
    now: replica.clockTime(),
    timers: platform.timers,
    movedWall: (at) => movedWall(replica.view, schedule, at),
  });
  if (!found.ok) return found;
  const { timing } = found.value;
  const times = found.value.times.map((at) => recordedTime(replica.view, schedule, at));
  const { timezone, revision } = schedule;
  const steps = await backfilledSteps(context, caller, { schedule, request, times });
  if (!steps.ok) return steps;
  const rerun = isRerun(request);
  const range = { schedule, request, times, rerun, rerunsSteps: rerunsSteps(steps.value) };
  const preview = await previewBackfill(context, caller, range);
  if (!preview.ok) return preview;
  const { maxParallel, exceptions } = preview.value;
  const effects = [...preview.value.effects];
  const unmet = rejectNeeded(replica.view, schedule, { request, lacking: preview.value.lacking });
  if (unmet !== null) return err(unmet);
  const { view } = replica;
  const running = new Set(preview.value.running);
  const planned = times.map((at) => plannedTime(view, schedule, { at, skip: !running.has(at) }));
  const readable = maySeeValues(caller, schedule) ? scheduledSpecs(schedule.jobs) : [];
  const notes = backfillNotes(
    { steps: readable, times: planned, timezone },
    { isRerun: rerun, onlyStep: request.onlyStep },
  );
  const answer = { timezone, effects, notes };
  if (dryRun) return ok({ ...answer, index: view.appliedIndex, times: planned });
  const [from, to] = [times[0], times.at(-1)];
  assert(from !== undefined && to !== undefined, "an empty range was rejected");
  const plan = { ...timing, backfillId, from, to, total: times.length, maxParallel, rerun };
  const needs = obeysNeeds(replica.view, schedule, request);
  const whole = { ...plan, ...steps.value, ...needs, exceptions };
  const wanted = { plan: whole, times, now: replica.clockTime() };
  const conflict = rejectOtherRequest(replica.view, request, wanted);
  if (conflict !== null) return err(conflict);
  const started = await proposeOne(context, caller, {
    body: { kind: "start-backfill", name, revision, plan: wanted.plan },
    subject: `backfilling schedule ${name}`,
  });
  if (!started.ok) return started;
  const backfill = backfillMessage(replica.view, name);
  return ok({ ...answer, index: started.value.index, times: [], backfill });
};

/** A repeated request gets the backfill that it has started, whatever has happened since. */
function rejectNeeded(
  view: ClusterView,
  schedule: Schedule,
  { request, lacking }: { request: BackfillScheduleRequest; lacking: readonly LackingTime[] },
): NlError | null {
  const isKnown = view.records(BACKFILL).get(schedule.id)?.backfillId === request.backfillId;
  return request.ignoreNeeds || isKnown ? null : rejectUnmetNeeds(view, schedule, lacking);
}

function obeysNeeds(view: ClusterView, { needs }: Schedule, request: BackfillScheduleRequest) {
  const canWait = view.featureLevel >= BACKFILL_NEEDS_LEVEL;
  return canWait && needs?.length && !request.ignoreNeeds ? { obeysNeeds: true } : {};
}

function plannedTime(
  view: ClusterView,
  schedule: Schedule,
  { at, skip }: { readonly at: UnixMillis; readonly skip: boolean },
): BackfillTime {
  const run = runAt(view, schedule, at);
  return {
    at,
    skip,
    isBeforeRecords: isBeforeRecords(view, schedule, at) || undefined,
    isUnknown: run?.state === "unknown" || undefined,
    outOfDate: run?.outOfDate?.join(", "),
  };
}

const isRerun = ({ rerun, fromStep, onlyStep }: BackfillScheduleRequest): boolean =>
  rerun || Boolean(fromStep || onlyStep);

type Planned = {
  readonly plan: BackfillPlan;
  readonly times: readonly number[];
  readonly now: number;
};

function rejectOtherRequest(
  view: ClusterView,
  request: BackfillScheduleRequest,
  planned: Planned,
): NlError | null {
  const { name, backfillId } = request;
  const known = view.records(BACKFILL).get(name);
  if (known?.backfillId !== backfillId || isRepeat(known, request, planned)) return null;
  const message = `backfill ${backfillId} already exists with a different range or options`;
  return nlError("job_conflict", message, "use a different id or idempotency key");
}

/**
 * A range ends at the present and may be given in words such as "yesterday", so a repetition can
 * have other times. Only those that cannot have moved in a day are compared.
 */
function isRepeat(
  known: BackfillPlan,
  { from, to }: BackfillScheduleRequest,
  { plan, times, now }: Planned,
): boolean {
  const hasSameSteps = known.fromStep === plan.fromStep && known.onlyStep === plan.onlyStep;
  if (known.rerun !== plan.rerun || !hasSameSteps) return false;
  if (!isAbsoluteTime(from) || !isAbsoluteTime(to)) return true;
  const added = times[known.total] ?? now;
  return times[0] === known.from && times.length >= known.total && now - added < DAY_MILLIS;
}

function rejectCaller(view: ClusterView, caller: Caller, schedule: Schedule): NlError | null {
  const method = SchedulesService.backfillSchedule.path;
  return (
    rejectOutsider(caller, method, schedule) ??
    rejectNewRuns(view, caller, { method, schedule, rejectOtherWork: () => null })
  );
}

function rejectOptions(schedule: Schedule, request: BackfillScheduleRequest): NlError | null {
  if (!request.dryRun && !isJobId(request.backfillId)) return notAnId(request.backfillId);
  if (request.maxParallel > 1 && carries(schedule)) {
    const message = `schedule ${schedule.id} has carry, so each run must follow the one before it`;
    return nlError("invalid_argument", message, "omit --max-parallel");
  }
  if (request.maxParallel <= BACKFILL_PARALLEL_MAX) return null;
  const message = `a backfill can have at most ${BACKFILL_PARALLEL_MAX} runs in parallel`;
  return nlError("invalid_argument", message, "use a lower limit");
}

export const cancelBackfill: Handler<"cancelBackfill"> = async (context, caller, { name }) => {
  const { replica } = context;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  const method = SchedulesService.cancelBackfill.path;
  const denied = rejectOutsider(caller, method, schedule);
  if (denied !== null) return err(denied);
  const mayChangeAny = mayChangeAsOwner(context, caller, { method, name });
  const backfillId = replica.view.records(BACKFILL).get(name)?.backfillId;
  if (backfillId === undefined) {
    return failWith("wrong_state", `schedule ${name} has no backfill`, "nl schedule ls");
  }
  const cancelled = await proposeOne(context, caller, {
    body: { kind: "cancel-backfill", name, backfillId, mayChangeAny },
    subject: `cancelling the backfill of schedule ${name}`,
  });
  if (!cancelled.ok) return cancelled;
  return ok({ index: cancelled.value.index, backfill: backfillMessage(replica.view, name) });
};
