import type { FlowInfo } from "../../../proto/gen/nl/v1/flows.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import { type Remark, remarkText } from "../../model/notes/run-remarks.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { filesOfRemark } from "../../state/runs/leftover-remarks.ts";
import { runForJob } from "../../state/runs/read-runs.ts";
import { jobsOfRun } from "../../state/runs/run-jobs.ts";
import { isEmptyRerun } from "../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";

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

/** Whether a run was submitted after this log index, such as that of a take-over. False if unknown. */
export function isRunAfter(view: ClusterView, run: ScheduledRun, index: number): boolean {
  if (index === 0 || index === Infinity || run.remarks === undefined) return index === 0;
  const jobs = jobsOfRun(view, run);
  return jobs.length > 0 && jobs.every(({ submittedIndex }) => submittedIndex > index);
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
