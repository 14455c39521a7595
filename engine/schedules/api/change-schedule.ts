import {
  RunScheduleRequest,
  type RunScheduleResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec } from "../../../proto/gen/nl/v1/spec.ts";
import { rejectNewRuns } from "../../api/access/authorize-start.ts";
import { notAnId } from "../../api/jobs/resolve-job.ts";
import type { Handler } from "../../api/operations/handler.ts";
import { actorOf, type Caller } from "../../api/pipeline/caller.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import { carriedProblem } from "../../model/jobs/carried-result.ts";
import { runParameters } from "../../model/jobs/run-parameters.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectFlowIds } from "../../state/flows/flow-ids.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { FireSchedule } from "../state/fire-schedule.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { firingAt } from "../state/runs/record-firing.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { firingIds, scheduledSpecs } from "../state/start-run.ts";
import { jobsWithValues, rejectOwnValues } from "./jobs-with-values.ts";
import { retryOvertaken } from "./retry-overtaken.ts";
import { mayChangeAsOwner, rejectOutsider } from "./schedule-access.ts";

export const removeSchedule: Handler<"removeSchedule"> = async (context, caller, { name }) => {
  const mayChangeAny = actorOf(caller, SchedulesService.removeSchedule.path).anyOwner;
  return proposeOne(context, caller, {
    body: { kind: "remove-schedule", name, mayChangeAny },
    subject: `removing schedule ${name}`,
  });
};

/** Runs on the leader. Starts a run as if it were due now; the next scheduled run is unchanged. */
export const runSchedule: Handler<"runSchedule"> = async (context, caller, request) => {
  return retryOvertaken(context, request.name, () => runPresentRevision(context, caller, request));
};

const runPresentRevision: Handler<"runSchedule"> = async (context, caller, request) => {
  const { name, jobId, parameters, previousResult, unsetPreviousResult: isUnset = false } = request;
  const { replica } = context;
  const schedule = replica.view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  if (!isJobId(jobId)) return err(notAnId(jobId));
  const method = SchedulesService.runSchedule.path;
  const denied = rejectOutsider(caller, method, schedule);
  if (denied !== null) return err(denied);
  const jobs = await jobsWithValues(context, caller, { schedule, given: parameters });
  if (!jobs.ok) return jobs;
  const unusable = rejectPreviousResult(caller, schedule, {
    previousResult,
    isUnset,
    isTrial: jobs.value !== undefined,
  });
  if (unusable !== null) return err(unusable);
  const specs = (jobs.value ?? schedule.jobs).map(({ spec }) => spec);
  const needsAdmin = rejectNewRuns(replica.view, caller, {
    method,
    schedule: { ...schedule, jobs: jobs.value ?? schedule.jobs },
    rejectOtherWork: () => rejectValues(request),
  });
  if (needsAdmin !== null) return err(needsAdmin);
  const jobIds = firingIds(jobId, schedule.jobs.length);
  const run = { flowId: jobId, jobIds, specs, hasOwnValues: jobs.value !== undefined };
  const conflict = rejectUsedIds(replica.view, schedule.principal, run);
  if (conflict !== null) return err(conflict);
  const instant = replica.clockTime();
  const ran = await proposeOne(context, caller, {
    body: {
      kind: "fire-schedule",
      name,
      revision: schedule.revision,
      cause: "asked",
      instant,
      nextAt: null,
      missedAt: null,
      flowId: jobId,
      jobIds,
      mayChangeAny: mayChangeAsOwner(context, caller, { method, name }),
      ...(jobs.value && { jobs: jobs.value }),
      previousResult: isUnset ? "" : previousResult,
    },
    subject: `starting schedule ${name}`,
  });
  return ran.ok ? runResponse(replica.view, { name, instant, jobIds }, ran.value.index) : ran;
};

/** Every field but these two supplies a value, also one that is added later. */
function rejectValues(request: RunScheduleRequest): NlError | null {
  const { name, jobId } = request;
  const size = (one: RunScheduleRequest): number => RunScheduleRequest.encode(one).finish().length;
  if (size(request) === size(RunScheduleRequest.fromPartial({ name, jobId }))) return null;
  const message = `schedule ${name} is shared as it is defined: only its owner can give a run other values`;
  return nlError("forbidden", message, `run it without values: nl schedule run ${name}`);
}

/** Apply records a rejected submission in the history instead of rejecting the command. */
function runResponse(
  view: ClusterView,
  { name, instant, jobIds }: Pick<FireSchedule, "name" | "instant" | "jobIds">,
  index: number,
): Result<RunScheduleResponse, NlError> {
  const started = jobIds.filter((id) => view.jobs.has(id) || view.expired(id));
  if (started.length > 0) return ok({ index, jobIds: started });
  const schedule = view.records(SCHEDULE).get(name);
  const firing = schedule && firingAt(view, schedule, instant);
  if (firing?.outcome === "refused") {
    return failWith(
      "refused",
      `schedule ${name} cannot start: ${rejectionText(firing.detail)}`,
      `nl schedule get ${name}`,
    );
  }
  return ok({ index, jobIds: [], queuedAt: firing?.outcome === "waiting" ? instant : undefined });
}

type WantedRun = {
  readonly flowId: JobId;
  readonly jobIds: readonly JobId[];
  readonly specs: readonly Uint8Array[];
  readonly hasOwnValues: boolean;
};

/** Two requests for the defaults are the same, even if the defaults have changed in between. */
function rejectUsedIds(view: ClusterView, principal: string, run: WantedRun): NlError | null {
  const taken = rejectFlowIds(view, principal, run);
  if (taken !== null) return rejectionError(taken);
  const [id, spec] = [run.jobIds[0], run.specs[0]];
  const known = id && view.jobs.get(id);
  if (!known || spec === undefined || !(run.hasOwnValues || known.hasOwnValues)) return null;
  const wanted = runParameters(JobSpec.decode(spec));
  if (Bun.deepEquals(runParameters(specOf(known.spec)), wanted)) return null;
  const message = `run ${run.flowId} already exists with different parameters`;
  return nlError("job_conflict", message, "use a different id or idempotency key");
}

type CursorRequest = {
  readonly previousResult: string | undefined;
  readonly isUnset: boolean;
  /** The run has its own parameter values. */
  readonly isTrial: boolean;
};

/** The value reaches the owner's jobs as a parameter does, so it needs the same rights. */
function rejectPreviousResult(
  caller: Caller,
  schedule: Schedule,
  { previousResult, isUnset, isTrial }: CursorRequest,
): NlError | null {
  if (previousResult === undefined && !isUnset) return null;
  const flag = isUnset ? "--unset-previous-result" : "--previous-result";
  const denied = rejectOwnValues(caller, schedule, {
    what: "its previous result",
    flag,
  });
  if (denied !== null) return denied;
  const carrier = scheduledSpecs(schedule.jobs).find(({ spec }) => spec.carry);
  if (carrier === undefined)
    return invalid(`schedule ${schedule.id} has no step with carry`, "nl help incremental");
  if (isTrial) {
    const message = "a run with other parameter values cannot set the previous result";
    return invalid(message, `omit -p or ${flag}`);
  }
  if (previousResult === undefined) return null;
  if (isUnset)
    return invalid(
      "the previous result cannot be both set and unset",
      `omit --previous-result or ${flag}`,
    );
  const problem = carriedProblem(previousResult, carrier.spec.resultFormat);
  return problem === null
    ? null
    : invalid(
        `the previous result ${problem}`,
        `write it as step ${carrier.name} returns it, or use --unset-previous-result`,
      );
}

const invalid = (message: string, hint: string): NlError =>
  nlError("invalid_argument", message, hint);
