import { DELIVERY_TURNS_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { RUNNING_FLOW } from "../../state/flows/flow.ts";
import { reconsider } from "../../state/flows/follow-jobs.ts";
import type { ScheduleKey } from "../../state/jobs/schedule-link.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { StoredJob } from "../../state/store/state-store.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/**
 * A delivery was acknowledged, so `overlap` can neither skip nor replace it. Its jobs are submitted at
 * once, and stay blocked while an earlier run of the schedule is unfinished.
 */

type Delivered = Pick<
  Job,
  "scheduled" | "runCause" | "rerunCause" | "submittedIndex" | "principal" | "spec"
>;

const usesKeys = new WeakMap<Schedule["jobs"], boolean>();

/**
 * A job of the run that this one waits for. A rerun never waits: it may belong to the run that is
 * ahead of all others.
 */
export function jobAhead(view: ClusterView, job: Delivered): Job | undefined {
  const { scheduled, runCause, rerunCause, submittedIndex, principal } = job;
  if (runCause !== "webhook" || scheduled === null || rerunCause !== undefined) return undefined;
  const key = { id: scheduled.schedule, createdIndex: scheduled.createdIndex };
  if (!takesTurns(view, key) || specOf(job.spec).concurrency !== null) return undefined;
  for (const id of view.scheduledJobs(key).unfinished) {
    const other = view.jobs.get(id);
    if (other?.principal === principal && other.submittedIndex < submittedIndex) return other;
  }
  return undefined;
}

/** The waiting deliveries of a removed schedule stay in their order. */
function takesTurns(view: ClusterView, { id }: ScheduleKey): boolean {
  if (view.featureLevel < DELIVERY_TURNS_LEVEL) return false;
  const schedule = view.records(SCHEDULE).get(id);
  if (schedule === undefined) return true;
  const hasKey = usesKeys.getOrInsertComputed(schedule.jobs, (jobs) =>
    jobs
      .map(({ spec }) => decodeSpec(spec))
      .some((one) => one.ok && one.value.concurrency !== null),
  );
  return schedule.overlap !== "allow" && !hasKey;
}

/** Call when a job of the schedule has finished, or its definition has changed. */
export function passTurnOn(applying: Applying, schedule: ScheduleKey): void {
  for (const { id } of jobsInTurn(applying, schedule)) {
    setFlowDeadline(applying, id);
    const job = applying.state.jobs.get(id);
    if (job?.reason === "blocked") reconsider(applying, job);
  }
}

/** The blocked jobs of deliveries that no earlier run holds up. They may wait for something else. */
function jobsInTurn({ state }: Applying, key: ScheduleKey): readonly StoredJob[] {
  if (state.featureLevel < DELIVERY_TURNS_LEVEL) return [];
  const isInTurn = (job: StoredJob): boolean =>
    job.runCause === "webhook" &&
    job.reason === "blocked" &&
    job.approval === undefined &&
    jobAhead(state, job) === undefined &&
    specOf(job.spec).concurrency === null;
  return [...state.scheduledJobs(key).unfinished]
    .flatMap((id) => state.jobs.get(id) ?? [])
    .filter(isInTurn)
    .sort((a, b) => a.submittedIndex - b.submittedIndex || (a.id < b.id ? -1 : 1));
}

/** The `timeout` of a flow does not count while it waits for its turn. Call with any of its jobs. */
export function setFlowDeadline(applying: Applying, jobId: JobId): void {
  const { state, at } = applying;
  const job = state.jobs.get(jobId);
  const flow = state.records(RUNNING_FLOW).get(job?.links?.flow ?? "");
  const millis = job ? specOf(job.spec).flowTimeoutMillis : 0;
  if (job === undefined || !flow?.progress || millis === 0) return;
  const waits = jobAhead(state, job) !== undefined;
  if (waits === (flow.progress.deadline === null)) return;
  const deadline = waits ? null : ((at + millis) as UnixMillis);
  applying.put(RUNNING_FLOW, { ...flow, progress: { ...flow.progress, deadline } });
}
