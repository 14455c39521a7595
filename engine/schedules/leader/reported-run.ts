import type { LeaderScheduleCalls } from "../../leader/schedule-calls.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import type { ReportedJob } from "../../platform/notifier.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { remarkText } from "../model/run-remarks.ts";
import { detailWithWorker } from "../scheduler/awaited-worker.ts";
import { isRunReplaced, runForJob } from "../state/runs/read-runs.ts";
import { changesOfJob } from "../state/runs/run-changes.ts";

export const reportedRun: LeaderScheduleCalls["reportedRun"] = (view, job) => ({
  runChanges: job.state === "failed" ? changesOfJob(view, job) : undefined,
  run: runOf(view, job),
});

export const alertDetail: LeaderScheduleCalls["alertDetail"] = (view, alert) => {
  const detail = referToFiles(alert.schedule, alert.detail);
  return alert.state === "firing" ? detailWithWorker(view, { ...alert, detail }) : detail;
};

function runOf(view: ClusterView, job: Job): ReportedJob["run"] {
  const run = isRunReplaced(view, job) ? undefined : runForJob(view, job);
  if (!run?.isEmpty && !run?.remarks) return undefined;
  const { schedule, isEmpty: empty = false, isCursorHeld: cursorHeld = false, remarks = [] } = run;
  const texts = remarks
    .map((one) => remarkText(schedule, one))
    .map((text) => ({ ...text, message: referToFiles(schedule, text.message) }));
  return { empty, cursorHeld, remarks: texts };
}

/**
 * A file's name can contain a secret, as after `wget URL?key=…`. A remark or alert cannot be masked,
 * because it may be about any step, and outlives the job and its secrets.
 */
function referToFiles(schedule: string, text: string): string {
  const rest = withoutFileNames(text);
  return rest === text ? text : `${rest}; to list the files: nl schedule history ${schedule}`;
}
