import type { FlowInfo } from "../../../proto/gen/nl/v1/flows.ts";
import { maySeeValues, valuesSince } from "../../api/jobs/redact-job.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import { hiddenSecrets } from "../../api/secrets/hidden-secrets.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { type Remark, remarkText } from "../model/run-remarks.ts";
import { filesOfRemark } from "../state/deprecated/leftover-remarks.ts";
import { runForJob } from "../state/runs/read-runs.ts";
import { jobsOfRun } from "../state/runs/run-jobs.ts";
import { isEmptyRerun } from "../state/runs/run-state.ts";
import type { ScheduledRun } from "../state/runs/scheduled-run.ts";
import { SCHEDULE } from "../state/schedule.ts";

type Remarked = Pick<FlowInfo, "isCursorHeld" | "remarks">;

export function remarksOfRun(
  view: ClusterView,
  { schedule, remarks, isCursorHeld }: ScheduledRun,
  namesFiles: boolean,
): Remarked {
  const message = (one: Remark) => {
    const text = remarkText(schedule, one);
    if (!namesFiles) return { ...text, message: withoutFileNames(text.message) };
    const files = filesOfRemark(view, one);
    return files === undefined ? text : { ...text, message: `${text.message}: ${files}` };
  };
  return remarks === undefined ? {} : { isCursorHeld, remarks: { items: remarks.map(message) } };
}

/** The jobs decide while they are stored, because a take-over does not pass them to the new owner. */
export function mayListFiles(caller: Caller, view: ClusterView, run: ScheduledRun): boolean {
  if (run.remarks === undefined) return false;
  const jobs = jobsOfRun(view, run);
  const maySeeNames = (job: Job): boolean =>
    maySeeValues(caller, job) && hiddenSecrets({ view, caller }, job).length === 0;
  if (jobs.length > 0) return jobs.every(maySeeNames);
  const schedule = view.records(SCHEDULE).get(run.schedule);
  return schedule !== undefined && valuesSince(caller, schedule) === 0;
}

/** What the record of its run adds to a flow. A run keeps the result of the level at which it finished. */
export function remarksOfFlow(
  view: ClusterView,
  flow: Flow,
  namesFiles: boolean,
): Remarked & Pick<FlowInfo, "isEmpty"> {
  const job = flow.jobs
    .values()
    .map(({ jobId }) => view.jobs.get(jobId))
    .find(Boolean);
  const run = job && runForJob(view, job);
  if (run === undefined) return {};
  if (run.flowId === flow.id)
    return { ...remarksOfRun(view, run, namesFiles), isEmpty: run.isEmpty };
  if (!isEmptyRerun(run, flow.id)) return {};
  const remarks = run.remarks?.filter(({ kind }) => kind === "empty-rerun");
  return remarksOfRun(view, { ...run, remarks, isCursorHeld: undefined }, namesFiles);
}
