import { FlowInfo, type FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { err, ok } from "../../lib/result.ts";
import { NEEDS_LEVEL } from "../../model/feature-level.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { unknownSchedule } from "../../state/schedules/rejection.ts";
import { runsAt, type ScheduledRun } from "../../state/schedules/runs.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { needsLevel } from "../access/errors.ts";
import { getFlow } from "../flows/flows.ts";
import { runTimes } from "../history/job-times.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { redactJob } from "../jobs/redact-job.ts";
import type { Handler } from "../operations/handler.ts";
import { actorOf, type Caller } from "../pipeline/caller.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { readView } from "../pipeline/read.ts";
import { mergedProgress } from "../reruns/latest-row.ts";
import { dateOfRun, findRun, lastTime, type RunSource, waitingTimes } from "./find-run.ts";
import { waitingRun } from "./waiting-run.ts";

export const getRun: Handler<"getRun"> = async (context, caller, { name, date }) => {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const schedule = view.records(SCHEDULE).get(name);
  const source = schedule ?? removedSchedule(view, name);
  if (source === undefined) return err(unknownSchedule(name));
  const found = findRun(view, source, { date, now: context.platform.clock.now() });
  if (!found.ok) return found;
  const at = found.value;
  const isWaiting = schedule !== undefined && waitingTimes(schedule).includes(at);
  const about = {
    waiting: isWaiting ? waitingRun(view, schedule, at) : undefined,
    date: dateOfRun(view, source, at),
    lastAt: lastTime(view, source),
  };
  const run = runsAt(view, source, at).at(-1) ?? {
    id: "",
    at,
    state: "waiting",
    flowId: "",
    jobs: [],
  };
  const flow = flowById(view, run.flowId ?? "");
  if (flow !== undefined) {
    const described = await getFlow(context, caller, { flow: flow.id, stale: false });
    return described.ok
      ? ok({ ...described.value, ...about, hasFlow: true, wholeJobId: "" })
      : described;
  }
  const info = FlowInfo.fromPartial({
    name,
    schedule: name,
    scheduledAt: at,
    timezone: source.timezone,
    principal: schedule?.principal ?? "",
    ...runInfo(run),
  });
  const steps = run.jobs.map((job) => stepMessage(view, caller, job));
  const wholeJobId = wholeJob(run.id, steps);
  return ok({ flow: info, steps, wholeJobId, ...about, hasFlow: false, index: view.appliedIndex });
};

export const cancelWaitingRun: Handler<"cancelWaitingRun"> = async (context, caller, request) => {
  const subject = `cancelling a waiting run of ${request.name}`;
  const tooOld = needsLevel(context.replica.view, subject, { level: NEEDS_LEVEL });
  if (tooOld !== null) return err(tooOld);
  const mayChangeAny = actorOf(caller, SchedulesService.cancelWaitingRun.path).anyOwner;
  const body = { kind: "cancel-waiting-run", ...request, mayChangeAny } as const;
  return proposeOne(context, caller, { body, subject });
};

/** The runs of a removed schedule can be found for as long as their jobs are stored. */
function removedSchedule(view: ClusterView, id: string): RunSource | undefined {
  const { byTime, times } = view.scheduledJobs({ id });
  const latest = times.before(Number.POSITIVE_INFINITY);
  const [jobId] = (latest && byTime.get(latest)) || [];
  const link = jobId && view.jobs.get(jobId)?.scheduled;
  if (!link) return undefined;
  return { id, createdIndex: link.createdIndex, timezone: link.timezone, history: [], waiting: [] };
}

function runInfo({
  at,
  state,
  jobs,
}: Pick<ScheduledRun, "at" | "jobs"> & { readonly state: string }): Partial<FlowInfo> {
  const [first] = jobs;
  if (first === undefined) return { state, submittedAt: at };
  const { id, principal, submittedAt } = first;
  return { id, principal, submittedAt, state, counts: { [state]: jobs.length }, ...runTimes(jobs) };
}

/** The id of a run without a flow is that of its first job. */
const wholeJob = (runId: string, [step]: readonly FlowStep[]): string =>
  step?.job?.spec?.array?.only.length ? runId : (step?.job?.id ?? "");

function stepMessage(view: ClusterView, caller: Caller, job: Job): FlowStep {
  const merged = { ...jobMessage(job, view), ...mergedProgress(ownRuns(view, job), job) };
  const message = redactJob(caller, job, merged);
  const name = message.spec?.name || (job.scheduled?.schedule ?? "");
  return { name, job: message, after: [], isFinally: false, allowFailure: false };
}
