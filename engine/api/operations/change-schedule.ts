import {
  type PauseScheduleRequest,
  type PauseScheduleResponse,
  type RemoveScheduleRequest,
  type RemoveScheduleResponse,
  type RunScheduleRequest,
  type RunScheduleResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { type NlError, nlError } from "../../lib/error-code.ts";
import { isJobId, type JobId } from "../../lib/ids.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { mayAccess } from "../../security/ownership.ts";
import { refuseFlowIds } from "../../state/id-owners.ts";
import { SCHEDULE } from "../../state/kinds/schedule.ts";
import { firingIds } from "../../state/schedule-command.ts";
import { actorOf, type Caller } from "../caller.ts";
import type { ApiContext } from "../context.ts";
import { refuseStart } from "../node-account.ts";
import { refusalError } from "../refusals.ts";
import { unknownSchedule } from "../schedule-refusals.ts";
import { proposeOne } from "./propose.ts";
import { notAnId } from "./resolve-job.ts";

export async function removeSchedule(
  context: ApiContext,
  caller: Caller,
  { name }: RemoveScheduleRequest,
): Promise<Result<RemoveScheduleResponse, NlError>> {
  // A cluster of an earlier level has none, and does not know the command.
  if (!context.replica.view.records(SCHEDULE).has(name)) return err(unknownSchedule(name));
  const mayChangeAny = actorOf(caller, SchedulesService.removeSchedule.path).anyOwner;
  const removed = await proposeOne(context, caller, {
    body: { kind: "remove-schedule", name, mayChangeAny },
    subject: `removing schedule ${name}`,
  });
  return removed.ok ? ok({ index: removed.value.index }) : removed;
}

export async function pauseSchedule(
  context: ApiContext,
  caller: Caller,
  { name, paused }: PauseScheduleRequest,
): Promise<Result<PauseScheduleResponse, NlError>> {
  if (!context.replica.view.records(SCHEDULE).has(name)) return err(unknownSchedule(name));
  const mayChangeAny = actorOf(caller, SchedulesService.pauseSchedule.path).anyOwner;
  return proposeOne(context, caller, {
    body: { kind: "pause-schedule", name, paused, mayChangeAny },
    subject: `${paused ? "pausing" : "resuming"} schedule ${name}`,
  });
}

/** Runs at the leader, as if this were one of its times; the next one stays. */
export async function runSchedule(
  context: ApiContext,
  caller: Caller,
  { name, jobId }: RunScheduleRequest,
): Promise<Result<RunScheduleResponse, NlError>> {
  const { replica } = context;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  if (!isJobId(jobId)) return err(notAnId(jobId));
  const actor = actorOf(caller, SchedulesService.runSchedule.path);
  if (!mayAccess(actor, schedule)) return err(refusalError({ kind: "not-your-schedule", name }));
  const specs = schedule.jobs.map(({ spec }) => spec);
  const work = { subject: `schedule ${name}`, principal: schedule.principal, specs };
  const needsAdmin = refuseStart(caller, replica.view, work);
  if (needsAdmin !== null) return err(needsAdmin);
  const jobIds = firingIds(jobId, schedule.jobs.length);
  const taken = refuseFlowIds(replica.view, schedule.principal, { flowId: jobId, jobIds });
  if (taken !== null) return err(refusalError(taken));
  const instant = replica.time();
  const ran = await proposeOne(context, caller, {
    body: {
      ...{ kind: "fire-schedule", name, revision: schedule.revision, cause: "asked" },
      ...{ instant, nextAt: null, missedAt: null, flowId: jobId },
      jobIds,
      mayChangeAny: actor.anyOwner,
    },
    subject: `the start of schedule ${name}`,
  });
  if (!ran.ok) return ran;
  // Apply records a rejected submission in the history instead of rejecting the command.
  const history = replica.view.records(SCHEDULE).get(name)?.history ?? [];
  const firing = history.findLast((one) => one.instant === instant);
  if (firing?.outcome === "refused") {
    const message = `schedule ${name} cannot start: ${firing.detail}`;
    return err(nlError("refused", message, `nl schedule get ${name}`));
  }
  return ok({ index: ran.value.index, jobIds: [...startedBy(context, name, jobId)] });
}

/** Those that apply let in; none while they wait for others. */
function startedBy({ replica }: ApiContext, name: string, id: JobId): readonly JobId[] {
  const schedule = replica.view.records(SCHEDULE).get(name);
  const [first] = firingIds(id, schedule?.jobs.length ?? 1);
  const started = schedule?.history.findLast(({ jobIds }) => jobIds.some((one) => one === first));
  return started?.jobIds ?? [];
}
