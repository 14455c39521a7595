import { FlowInfo, type FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import {
  type GetRunRequest,
  type GetRunResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { describeFlow } from "../../api/flows/flows.ts";
import { displayState } from "../../api/history/job-times.ts";
import { jobMessage } from "../../api/jobs/job-message.ts";
import { redactJob } from "../../api/jobs/redact-job.ts";
import type { Handler, ViewCall } from "../../api/operations/handler.ts";
import { withView } from "../../api/operations/handler.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import { proposeOne } from "../../api/pipeline/propose.ts";
import { mergedProgress } from "../../api/reruns/latest-row.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { runTimes } from "../../state/jobs/run-times.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { latestScheduledJob } from "../state/legacy/rebuilt-run.ts";
import { unknownSchedule } from "../state/rejection.ts";
import { runAt, runsBefore } from "../state/runs/read-runs.ts";
import { zoneOfRun } from "../state/runs/recorded-time.ts";
import { changesOfJob } from "../state/runs/run-changes.ts";
import { historyKey, RUN_HISTORY } from "../state/runs/run-history.ts";
import { jobsOfRun } from "../state/runs/run-jobs.ts";
import type { ScheduledRun } from "../state/runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import {
  dateOfRun,
  findRun,
  lastTime,
  mayBeAmbiguous,
  newerFilesDate,
  type RunSource,
  waitingTimes,
} from "./find-run.ts";
import { mayListFiles, remarksOfRun } from "./remark-messages.ts";
import { mayChangeAsOwner } from "./schedule-access.ts";
import { waitingRun } from "./waiting-run.ts";

export const getRun = withView<"getRun">((call) => describeRun(call, call.request));

export function describeRun(
  { context, caller, view }: ViewCall,
  { name, date }: GetRunRequest,
): Result<GetRunResponse, NlError> {
  const schedule = view.records(SCHEDULE).get(name);
  const source = schedule ?? removedSchedule(view, name);
  if (source === undefined) return err(unknownSchedule(name));
  const wanted = { date, now: context.platform.clock.now() };
  const found = findRun(view, source, wanted);
  if (!found.ok) return found;
  const at = found.value;
  const about = {
    waiting: runIfWaiting(view, schedule, at),
    date: dateOfRun(view, source, at),
    mayBeAmbiguous: mayBeAmbiguous(view, source, wanted),
    newerFilesDate: newerFilesDate(view, source, wanted.date),
    lastAt: lastTime(view, source),
  };
  const run = runAt(view, source, at);
  assert(run !== undefined, "a time that was found has a record");
  const flow = flowById(view, run.flowId);
  if (flow !== undefined) {
    const described = describeFlow({ context, caller, view }, flow);
    const info = described.flow && { ...described.flow, state: run.state };
    return ok({ ...described, ...about, flow: info, hasFlow: true, wholeJobId: "" });
  }
  const jobs = jobsOfRun(view, run);
  const info = FlowInfo.fromPartial({
    name,
    schedule: name,
    scheduledAt: at,
    timezone: zoneOfRun(run) || source.timezone,
    principal: schedule?.principal ?? "",
    ...runInfo(view, run, jobs),
    ...remarksOfRun(view, run, mayListFiles(caller, view, run)),
    runChanges: jobs[0] && changesOfJob(view, jobs[0]),
  });
  const steps = jobs.map((job) => stepMessage(view, caller, job));
  const wholeJobId = wholeJob(view, jobs);
  return ok({
    flow: info,
    steps,
    wholeJobId,
    ...about,
    hasFlow: false,
    index: view.appliedIndex,
  });
}

export const cancelWaitingRun: Handler<"cancelWaitingRun"> = async (context, caller, request) => {
  const subject = `cancelling a waiting run of ${request.name}`;
  const method = SchedulesService.cancelWaitingRun.path;
  const mayChangeAny = mayChangeAsOwner(context, caller, { method, name: request.name });
  const body = { kind: "cancel-waiting-run", ...request, mayChangeAny } as const;
  return proposeOne(context, caller, { body, subject });
};

function runIfWaiting(
  view: ClusterView,
  schedule: Schedule | undefined,
  at: UnixMillis,
): ReturnType<typeof waitingRun> | undefined {
  const isWaiting = schedule !== undefined && waitingTimes(schedule).includes(at);
  return isWaiting ? waitingRun(view, schedule, at) : undefined;
}

/** The latest removed schedule of this name. Below `RUN_RECORDS_LEVEL`, only its jobs show it. */
function removedSchedule(view: ClusterView, id: string): RunSource | undefined {
  const found = view.index(RUN_HISTORY).named(id)[0] ?? latestScheduledJob(view, { id })?.scheduled;
  const [run] = found ? runsBefore(view, historyKey(found)) : [];
  return run && { ...historyKey(run), timezone: run.timezone || "UTC" };
}

function runInfo(
  view: ClusterView,
  { at, state }: ScheduledRun,
  jobs: readonly Job[],
): Partial<FlowInfo> {
  const [first] = jobs;
  if (first === undefined) return { state, submittedAt: at };
  const { id, principal, submittedAt } = first;
  const states = Map.groupBy(jobs, (job) => (jobs.length === 1 ? state : displayState(job)));
  const counts = Object.fromEntries([...states].map(([name, { length }]) => [name, length]));
  return { id, principal, submittedAt, state, counts, ...runTimes(view, jobs) };
}

/** The latest job of an array may have only some of its elements. */
const wholeJob = (view: ClusterView, [job]: readonly Job[]): string =>
  job === undefined ? "" : ownRuns(view, job).full.id;

function stepMessage(view: ClusterView, caller: Caller, job: Job): FlowStep {
  const merged = { ...jobMessage(job, view), ...mergedProgress(ownRuns(view, job), job) };
  const message = redactJob({ caller, view }, job, merged);
  const name = message.spec?.name || (job.scheduled?.schedule ?? "");
  return { name, job: message, after: [], isFinally: false, allowFailure: false };
}
