import { localTime } from "../lib/local-time.ts";
import { type Change, changeText, NO_CHANGES } from "../model/notes/change-text.ts";
import { REPLACED_TEXT, withVersions } from "../model/notes/run-changes.ts";
import type { FailedElement, Message, ReportedJob } from "../platform/notifier.ts";

/** A message with what only the sending node can add. */
export type Report = Message & {
  /** The dashboard's URL, without a trailing slash. */
  readonly dashboard: string;
  /** The last lines of output, by the id of the job or array. */
  readonly excerptByJob: ReadonlyMap<string, string>;
  /** What changed since the last success, for the failed jobs that have one. */
  readonly changesByJob: ReadonlyMap<string, readonly Change[]>;
};

/** A report for people. No part of it is escaped. */
export type Summary = {
  readonly lines: readonly string[];
  /** Of the first job that has any; empty if none has. */
  readonly excerpt: string;
  readonly url: string;
};

/** Chat users read at most one screen. */
const SUBJECTS_MAX = 10;

export function summaryOf(report: Report): Summary {
  const { cluster, excerptByJob } = report;
  const alerts = [...report.alerts, ...(report.nodes ?? [])];
  const url = `${report.dashboard}${pathOf(report)}`;
  if (report.event === "test") {
    return { lines: [`${cluster}: this is a test notification from nl`], excerpt: "", url };
  }
  const jobs = failedFirst(report.jobs).slice(0, SUBJECTS_MAX);
  const lines = alerts.slice(0, SUBJECTS_MAX).map((alert) => {
    const { state, kind, detail } = alert;
    const subject = "node" in alert ? `node ${alert.node}` : `schedule ${alert.schedule}`;
    const what = state === "firing" ? "alert" : "resolved";
    return `${cluster}: ${subject}: ${what} (${kind}): ${detail}`;
  });
  for (const steps of Map.groupBy(jobs, ({ id, flow }) => flow?.id ?? id).values()) {
    lines.push(...steps.flatMap((job) => jobLines(report, job)), ...contextLines(steps));
  }
  const more = Math.max(report.jobs.length, alerts.length) - SUBJECTS_MAX;
  if (more > 0) lines.push(`${cluster}: and ${more} more`);
  const job = jobs.find(({ id }) => excerptByJob.has(id));
  if (job === undefined) return { lines, excerpt: "", url };
  const [element] = job.failedElements;
  const source = report.output ? "output" : "stderr";
  lines.push(`${source} of ${job.name || "job"} (${(element ?? job).id}):`);
  return { lines, excerpt: excerptByJob.get(job.id) ?? "", url };
}

/** A failure is usually the cause of the cancellations that are reported with it. */
export const failedFirst = (jobs: readonly ReportedJob[]): readonly ReportedJob[] =>
  jobs.toSorted((a, b) => Number(b.state === "failed") - Number(a.state === "failed"));

export const scheduledAtOf = ({ scheduled }: ReportedJob): string | null =>
  scheduled && localTime(scheduled.at, scheduled.timezone);

/** The most specific dashboard page that shows everything in the message. */
function pathOf({ event, jobs }: Message): string {
  if (event === "schedules.alerted") return "/schedules";
  const [first] = jobs;
  if (first === undefined) return "/";
  const flowId = first.flow?.id;
  if (flowId !== undefined && jobs.every(({ flow }) => flow?.id === flowId)) {
    return `/flows/${flowId}`;
  }
  return jobs.length === 1 ? `/jobs/${first.id}` : "/jobs";
}

function jobLines({ cluster, changesByJob }: Report, job: ReportedJob): readonly string[] {
  const { id, name, state, flow, question } = job;
  if (question !== undefined) {
    const request = `${cluster}: ${name || "job"} (${id}) waits for approval: ${question}`;
    return [request, `to decide: nl approve ${id}, or nl reject ${id}`];
  }
  const why = state === "cancelled" && flow?.timedOut ? ": the flow timed out" : causeOf(job);
  const elements = job.failedElements.map((element) => {
    const item = element.item === null ? "" : ` (${element.item})`;
    return `element ${element.index}${item} failed${causeOf(element)}`;
  });
  return [
    `${cluster}: ${name || "job"} (${id}) ${state}${why}`,
    ...elements,
    ...changeLines(changesByJob.get(id)),
  ];
}

function changeLines(changes: readonly Change[] | undefined): readonly string[] {
  if (changes === undefined) return [];
  if (changes.length === 0) return [`${NO_CHANGES} since the last success`];
  return [`changed since the last success: ${changes.map(changeText).join(", ")}`];
}

function causeOf(job: Pick<FailedElement, "detail" | "exitCode" | "reason">): string {
  const { detail, exitCode, reason } = job;
  // After a nonzero exit the detail is not the cause, but for example a missing result file.
  if (reason === "exit-code" && exitCode !== null && detail !== "") {
    return `: exit code ${exitCode}; ${detail}`;
  }
  if ((reason === "signal" || reason === "killed") && detail !== "")
    return `: ${reason}; ${detail}`;
  if (detail !== "") return `: ${detail}`;
  if (reason !== "" && reason !== "exit-code") return `: ${reason}`;
  return exitCode === null ? "" : `: exit code ${exitCode}`;
}

/** What the steps of one flow have in common. */
function contextLines(steps: readonly ReportedJob[]): readonly string[] {
  const [first] = steps;
  if (first === undefined) return [];
  const { scheduled, flow, flowState, parameters } = first;
  const lines: string[] = [];
  if (scheduled !== null) {
    lines.push(`schedule: ${scheduled.schedule}, scheduled for ${scheduledAtOf(first)}`);
  }
  if (flow !== null) {
    const state = flowState === "running" ? "is still running" : (flowState ?? "finished");
    const names = steps.map((job) => job.flow?.step).join(", ");
    const noun = steps.length === 1 ? "step" : "steps";
    lines.push(`flow: ${flow.name} (${flow.id}) ${state}; ${noun}: ${names}`);
  }
  const values = Object.entries(parameters).map(([name, value]) => `${name}=${value}`);
  if (values.length > 0) lines.push(`parameters: ${values.join(", ")}`);
  return [...lines, ...repairLines(first)];
}

/** Without them, a reader would expect a rerun of the reported id to use a fix that was applied. */
function repairLines({ id, runChanges }: ReportedJob): readonly string[] {
  if (runChanges === undefined) return [];
  const { isReplaced, flowId } = runChanges;
  const command = flowId === "" ? `nl rerun --failed ${id}` : `nl flow rerun --failed ${flowId}`;
  return [isReplaced ? REPLACED_TEXT : withVersions(`to resume it: ${command}`, runChanges)];
}
