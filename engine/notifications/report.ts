import { localDate, localTime } from "../lib/time/local-time.ts";
import { type Change, changeText } from "../model/notes/change-text.ts";
import { rejectionText } from "../model/notes/rejection-text.ts";
import { REPLACED_TEXT, withVersions } from "../model/notes/run-changes.ts";
import { topicOfAlert, topicOfJob } from "../model/notifications/topic.ts";
import type { FailedElement, Message, ReportedAlert, ReportedJob } from "../platform/notifier.ts";
import { qualifier } from "../schedules/model-outcomes.ts";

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
  const url = urlOf(report);
  if (report.event === "test") return { lines: [testLine(report)], excerpt: "", url };
  const [alerts, all] = [alertsOf(report), failedFirst(report.jobs)];
  const jobs = all.slice(0, SUBJECTS_MAX);
  const lines = alerts.slice(0, SUBJECTS_MAX).map((alert) => alertLine(report, alert));
  for (const steps of byRun(jobs)) {
    lines.push(...steps.flatMap((job) => jobLines(report, job)), ...contextLines(steps));
  }
  const more = alerts.length > all.length ? alerts.map(topicOfAlert) : all.map(topicOfJob);
  const titles = new Set(more.slice(SUBJECTS_MAX).map(({ title }) => title));
  if (titles.size > 0) {
    lines.push(`${cluster}: and ${more.length - SUBJECTS_MAX} more: ${[...titles].join(", ")}`);
  }
  const job = jobs.find(({ id }) => excerptByJob.has(id));
  if (job === undefined) return { lines, excerpt: "", url };
  lines.push(excerptHeading(report, job));
  return { lines, excerpt: excerptByJob.get(job.id) ?? "", url };
}

export const testLine = ({ cluster }: Message): string =>
  `${cluster}: this is a test notification from nl`;

export const alertsOf = ({ alerts, nodes = [] }: Message): readonly ReportedAlert[] => [
  ...alerts,
  ...nodes,
];

export const alertState = ({ state, kind }: Pick<ReportedAlert, "state" | "kind">): string =>
  `${state === "firing" ? "alert" : "resolved"} (${kind})`;

export function alertLine({ cluster }: Message, alert: ReportedAlert): string {
  const subject = "node" in alert ? `node ${alert.node}` : `schedule ${alert.schedule}`;
  return `${cluster}: ${subject}: ${alertState(alert)}: ${rejectionText(alert.detail)}`;
}

/** The steps of each flow, and each other job by itself. */
export const byRun = (jobs: readonly ReportedJob[]): readonly (readonly ReportedJob[])[] => [
  ...Map.groupBy(jobs, ({ id, flow }) => flow?.id ?? id).values(),
];

export function excerptHeading({ output }: Message, job: ReportedJob): string {
  const [{ id } = job] = job.failedElements;
  return `${output ? "output" : "stderr"} of ${job.name || "job"} (${id}):`;
}

/** The date of its run in the schedule's time zone, or else that of its end in UTC. */
export const dayOf = ({ scheduled, finishedAt, submittedAt }: ReportedJob): string =>
  localDate(scheduled?.at ?? finishedAt ?? submittedAt, scheduled?.timezone ?? "UTC");

export const urlOf = (report: Report): string => `${report.dashboard}${pathOf(report)}`;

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

export function jobLines({ cluster, changesByJob }: Report, job: ReportedJob): readonly string[] {
  const { id, name, state, scheduled, question } = job;
  const run = scheduled === null ? "" : `${scheduled.schedule} ${dayOf(job)}: `;
  const subject = `${cluster}: ${run}${name || "job"} (${id})`;
  if (question !== undefined) {
    const request = `${subject} waits for approval: ${question}`;
    return [request, `to decide: nl approve ${id}, or nl reject ${id}`];
  }
  const elements = job.failedElements.map((element) => {
    const item = element.item === null ? "" : ` (${element.item})`;
    return `element ${element.index}${item} failed${causeOf(element)}`;
  });
  return [`${subject} ${state}${whyOf(job)}`, ...elements, ...changeLines(changesByJob.get(id))];
}

/** The cause of a job's end, after a colon; empty if it has none. */
export const whyOf = (job: ReportedJob): string =>
  job.state === "cancelled" && job.flow?.timedOut ? ": the flow timed out" : causeOf(job);

function changeLines(changes: readonly Change[] | undefined): readonly string[] {
  if (changes === undefined || changes.length === 0) return [];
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
export function contextLines(steps: readonly ReportedJob[]): readonly string[] {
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
  return [...lines, ...remarkLines(first), ...repairLines(first)];
}

/** What the state `completed` of a job's run does not show; empty if there is nothing. */
export const runQualifier = ({ run }: ReportedJob): string =>
  QUALIFIERS[qualifier(run ?? {}) ?? "completed"];

const QUALIFIERS = { empty: "empty run", held: "cursor held", completed: "" };

function remarkLines(job: ReportedJob): readonly string[] {
  const remarks = (job.run?.remarks ?? []).map(({ message, remedy }) =>
    [message, remedy].filter(Boolean).join("; "),
  );
  return [runQualifier(job), ...remarks].filter(Boolean).map((text) => `note: ${text}`);
}

/** Without them, a reader would expect a rerun of the reported id to use a fix that was applied. */
function repairLines({ id, runChanges }: ReportedJob): readonly string[] {
  if (runChanges === undefined) return [];
  const { isReplaced, flowId } = runChanges;
  const command = `nl rerun --failed ${flowId || id}`;
  return [isReplaced ? REPLACED_TEXT : withVersions(`to resume it: ${command}`, runChanges)];
}
