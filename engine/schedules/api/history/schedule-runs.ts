import type {
  ListScheduleRunsRequest,
  ListScheduleRunsResponse,
  ScheduleRun,
} from "../../../../proto/gen/nl/v1/history.ts";
import type { ScheduleFiring } from "../../../../proto/gen/nl/v1/schedules.ts";
import { displayState, durationOf, isArray } from "../../../api/history/job-times.ts";
import { mapInSlices, type Sliced } from "../../../api/history/slices.ts";
import { keepsFiles } from "../../../model/files/outputs.ts";
import type { JobId } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { isJobFinished } from "../../../state/jobs/attempts/attempt-lifecycle.ts";
import { retriesOf } from "../../../state/jobs/run-times.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { memberOf } from "../../../state/lineage/find-lineage.ts";
import type { Schedule } from "../../state/schedule.ts";
import { type HistoryPage, scheduleHistory } from "../schedule-history.ts";

export const SCHEDULE_RUNS_MAX = 100;
const RUNS_DEFAULT = 30;
/** The cost of a step, in records. */
const STEP_RECORDS = 4;

type Request = Omit<ListScheduleRunsRequest, "name"> &
  Pick<HistoryPage, "valuesSince" | "readValue" | "namesFiles"> & { readonly now: number };

/** A grid of runs and steps. */
export function* scheduleRuns(
  view: ClusterView,
  schedule: Schedule,
  request: Request,
): Sliced<ListScheduleRunsResponse> {
  const limit = Math.min(request.limit || RUNS_DEFAULT, SCHEDULE_RUNS_MAX);
  const before = request.before || Number.POSITIVE_INFINITY;
  const runs = yield* mapInSlices(
    scheduleHistory(view, schedule, { ...request, limit, before, foldsEmpty: true }),
    ({ jobs }) => STEP_RECORDS * jobs.length,
    (firing) => runMessage(view, { schedule, firing }, request.now),
  );
  const names = [...schedule.jobs, ...runs.flatMap(({ steps }) => steps)].map(({ name }) => name);
  return { steps: [...new Set(names)], runs, index: view.appliedIndex };
}

function runMessage(
  view: ClusterView,
  { schedule, firing }: { readonly schedule: Schedule; readonly firing: ScheduleFiring },
  now: number,
): ScheduleRun {
  const { instant, state = "", flowId = "", startedAt, finishedAt = now } = firing;
  const jobs = firing.jobs.flatMap(({ id }) => view.jobs.get(id as JobId) ?? []);
  return {
    ...firing,
    scheduledAt: instant,
    state,
    flowId,
    durationMillis:
      startedAt === undefined
        ? undefined
        : Math.max(0, finishedAt - startedAt - (firing.idleMillis ?? 0)),
    steps: jobs.map((job) => ({
      name: stepName(view, schedule, job),
      jobId: job.id,
      state: displayState(job),
      durationMillis: durationOf(job, now),
      retries: retriesOf(view, job),
      hasArtifacts: hasArtifacts(job) || undefined,
    })),
  };
}

const hasArtifacts = (job: Job): boolean =>
  isJobFinished(job) &&
  durationOf(job, 0) !== undefined &&
  !isArray(job) &&
  keepsFiles(specOf(job.spec));

/** A step can give its job another name, and a step that was rerun by itself is in no flow. */
function stepName(view: ClusterView, schedule: Schedule, job: Job): string {
  const original = memberOf(view, job.id).step.job ?? job;
  const flow = flowById(view, original.links?.flow ?? "");
  const member = flow?.jobs.find(({ jobId }) => jobId === original.id);
  const only = schedule.jobs.length === 1 && job.scheduled?.jobCount === 1;
  return member?.name ?? (only ? schedule.jobs[0]?.name : undefined) ?? job.spec.name;
}
