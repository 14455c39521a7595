import {
  type BackfillScheduleRequest,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import { isJobId } from "../../model/ids.ts";
import { BACKFILL_PARALLEL_MAX } from "../../model/schedule.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { hasSucceeded } from "../../state/schedules/advance-backfill.ts";
import { BACKFILL } from "../../state/schedules/backfill.ts";
import { unknownSchedule } from "../../state/schedules/rejection.ts";
import { SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";
import { needsLevel } from "../access/errors.ts";
import { rejectStart } from "../access/node-account.ts";
import { notAnId } from "../jobs/resolve-job.ts";
import type { Handler } from "../operations/handler.ts";
import { actorOf, type Caller } from "../pipeline/caller.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { backfillTimes } from "./backfill-times.ts";
import { backfilledSteps } from "./backfilled-steps.ts";
import { backfillMessage } from "./schedule-message.ts";

/** Runs on the leader. Returns when the backfill is stored; the leader then starts its runs. */
export const backfillSchedule: Handler<"backfillSchedule"> = async (context, caller, request) => {
  const { replica, platform } = context;
  const { name, backfillId, dryRun } = request;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  const rejection = rejectCaller(replica.view, caller, schedule) ?? rejectOptions(request);
  if (rejection !== null) return err(rejection);
  const found = await backfillTimes(schedule, request, {
    now: replica.clockTime(),
    timers: platform.timers,
  });
  if (!found.ok) return found;
  const { timing, times } = found.value;
  const { timezone, revision } = schedule;
  const steps = await backfilledSteps(context, caller, { schedule, request, times });
  if (!steps.ok) return steps;
  const rerun = request.rerun || Boolean(request.fromStep || request.onlyStep);
  if (dryRun) {
    const { view } = replica;
    const planned = times.map((at) => ({ at, skip: !rerun && hasSucceeded(view, schedule, at) }));
    return ok({ index: view.appliedIndex, timezone, times: planned, backfill: undefined });
  }
  const tooOld = needsLevel(replica.view, "a backfill", { level: PIPELINES_LEVEL });
  if (tooOld !== null) return err(tooOld);
  const [from, to] = [times[0], times.at(-1)];
  assert(from !== undefined && to !== undefined, "an empty range was rejected");
  const maxParallel = request.maxParallel || 1;
  const plan = { ...timing, backfillId, from, to, total: times.length, maxParallel, rerun };
  const started = await proposeOne(context, caller, {
    body: { kind: "start-backfill", name, revision, plan: { ...plan, ...steps.value } },
    subject: `backfilling schedule ${name}`,
  });
  if (!started.ok) return started;
  const backfill = backfillMessage(replica.view, name);
  return ok({ index: started.value.index, timezone, times: [], backfill });
};

function rejectCaller(view: ClusterView, caller: Caller, schedule: Schedule): NlError | null {
  const { id: name, principal, jobs } = schedule;
  if (!mayAccess(actorOf(caller, SchedulesService.backfillSchedule.path), schedule)) {
    return rejectionError({ kind: "not-your-schedule", name });
  }
  const work = { subject: `schedule ${name}`, principal, specs: jobs.map(({ spec }) => spec) };
  return rejectStart(caller, view, work);
}

function rejectOptions(request: BackfillScheduleRequest): NlError | null {
  if (!request.dryRun && !isJobId(request.backfillId)) return notAnId(request.backfillId);
  if (request.maxParallel <= BACKFILL_PARALLEL_MAX) return null;
  const message = `a backfill can have at most ${BACKFILL_PARALLEL_MAX} runs in parallel`;
  return nlError("invalid_argument", message, "use a lower limit");
}

export const cancelBackfill: Handler<"cancelBackfill"> = async (context, caller, { name }) => {
  const { replica } = context;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  const actor = actorOf(caller, SchedulesService.cancelBackfill.path);
  if (!mayAccess(actor, schedule)) return err(rejectionError({ kind: "not-your-schedule", name }));
  const backfillId = replica.view.records(BACKFILL).get(name)?.backfillId;
  if (backfillId === undefined) {
    return failWith("wrong_state", `schedule ${name} has no backfill`, "nl schedule ls");
  }
  const cancelled = await proposeOne(context, caller, {
    body: { kind: "cancel-backfill", name, backfillId, mayChangeAny: actor.anyOwner },
    subject: `cancelling the backfill of schedule ${name}`,
  });
  if (!cancelled.ok) return cancelled;
  return ok({ index: cancelled.value.index, backfill: backfillMessage(replica.view, name) });
};
