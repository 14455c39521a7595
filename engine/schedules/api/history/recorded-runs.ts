import type { PastRun } from "../../../../proto/gen/nl/v1/history.ts";
import type { Period } from "../../../api/history/period.ts";
import { filterInSlices, mapInSlices, type Sliced } from "../../../api/history/slices.ts";
import type { Index, JobId } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { Flow } from "../../../state/flows/flow.ts";
import { isArray, isElement } from "../../../state/jobs/job-kinds.ts";
import { TRIAL_RUN_INDEX } from "../../../state/jobs/schedule-link.ts";
import { originalFlow } from "../../../state/lineage/latest-runs.ts";
import { runForJob, runsBefore } from "../../state/runs/read-runs.ts";
import {
  historyKey,
  presentSchedule,
  RUN_HISTORY,
  type RunHistory,
} from "../../state/runs/run-history.ts";
import { jobsOfRun } from "../../state/runs/run-jobs.ts";
import { outcomeOf } from "../../state/runs/run-outcome.ts";
import { hasStarted, isFlowRun } from "../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import { scheduledSpecs } from "../../state/start-run.ts";

export type NamedRun = { readonly name: string; readonly principal: string; readonly run: PastRun };

type RecordedRuns = {
  readonly flows: NamedRun[];
  /** The runs of a single job that are known only from their record. */
  readonly deletedJobs: NamedRun[];
  /** For each other run of a single job, the job that has its result and adds the details. */
  readonly standing: Set<JobId>;
  /** The `createdIndex` of each schedule whose records were read. */
  readonly schedules: Set<Index>;
};

type Search = Period & { readonly fits: (name: string) => boolean; readonly schedulesMax: number };

/** The runs of the matching schedules that were submitted in a period. */
export function* recordedRuns(view: ClusterView, search: Search): Sliced<RecordedRuns> {
  const { fits, since, until, schedulesMax } = search;
  const found: RecordedRuns = {
    flows: [],
    deletedJobs: [],
    standing: new Set(),
    schedules: new Set(),
  };
  const histories = [...view.records(RUN_HISTORY).values()].filter(({ schedule }) =>
    fits(schedule),
  );
  let schedules = 0;
  for (const history of histories) {
    const records = yield* filterInSlices(runsBefore(view, historyKey(history)), (run) => {
      const at = run.submittedAt ?? run.at;
      return hasResult(run) && at >= since && at < until;
    });
    found.schedules.add(history.createdIndex);
    yield* addRuns(view, found, { history, records, until });
    if (records.length > 0 && ++schedules === schedulesMax) break;
    yield;
  }
  return found;
}

/** Whether the job's run is counted without it: by its record, or by the job that has its result. */
export function isCountedElsewhere(view: ClusterView, found: RecordedRuns, job: Job): boolean {
  if (job.scheduled === null || !found.schedules.has(job.scheduled.createdIndex)) return false;
  if (found.standing.has(job.id) || isElement(job) || originalFlow(view, job)) return false;
  const record = runForJob(view, job);
  return record !== undefined && hasResult(record);
}

const hasResult = (run: ScheduledRun): boolean => hasStarted(run) && run.state !== "unknown";

/** Whether a record stands for this flow. A test of one step names a schedule too, but has none. */
export function isRecorded(view: ClusterView, { schedule, jobs }: Flow): boolean {
  if (schedule === "") return false;
  const job = jobs
    .values()
    .map(({ jobId }) => view.jobs.get(jobId))
    .find(Boolean);
  return job?.scheduled?.createdIndex !== TRIAL_RUN_INDEX;
}

function* addRuns(
  view: ClusterView,
  found: RecordedRuns,
  {
    history,
    records,
    until,
  }: Pick<Period, "until"> & {
    readonly history: RunHistory;
    readonly records: readonly ScheduledRun[];
  },
): Sliced<void> {
  const { schedule, principal } = history;
  const key = historyKey(history);
  const jobs = presentSchedule(view, key)?.jobs ?? [];
  const spec = jobs.length === 1 ? scheduledSpecs(jobs)[0]?.spec : undefined;
  yield* mapInSlices(
    records.filter((record) => record.state === "running" || outcomeOf(record) !== "empty"),
    () => 1,
    (record) => {
      const run = pastRun(record);
      const [job] = isFlowRun(record) ? [] : jobsOfRun(view, record);
      // The history of an array counts its elements, which the record does not have.
      const hasElements = job ? isArray(job) : Boolean(spec?.array);
      if (isFlowRun(record)) found.flows.push({ name: schedule, principal, run });
      else if (job && hasStateOf(job, record) && job.submittedAt < until)
        found.standing.add(job.id);
      else if (!hasElements)
        found.deletedJobs.push({ name: spec?.name || schedule, principal, run });
    },
  );
}

const hasStateOf = (job: Job, { state }: ScheduledRun): boolean =>
  state === "running" || job.state === state;

function pastRun(run: ScheduledRun): PastRun {
  const { runId: id, state, at, submittedAt, startedAt, finishedAt, idleMillis = 0 } = run;
  // As for other flows, the wait for the first start counts, but not that for a rerun.
  const from = (isFlowRun(run) && run.rerunId === undefined ? submittedAt : null) ?? startedAt;
  const durationMillis =
    from === null || finishedAt === null ? undefined : Math.max(0, finishedAt - from - idleMillis);
  return { id, state, submittedAt: submittedAt ?? at, durationMillis, retries: run.retries ?? 0 };
}
