import type { Job } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/time/format-duration.ts";
import { cancellerText } from "../../engine/model/notes/job-notes.ts";
import { jobRecord } from "../../engine/records/job-record.ts";
import { failureExitCode, jobDisplayName, progressText } from "../../engine/ui/view/job-rows.ts";
import { detailText } from "../../engine/ui/view/wait-reasons.ts";
import type { Column, Printing } from "../print/print.ts";
import { numeric } from "../print/print.ts";
import { runOfJob } from "../schedules/run-failures.ts";
import { type UsageLookup, usageColumns } from "./usage/usage-columns.ts";

/** How jobs are listed: one definition for `ps` and whatever else prints jobs. */
export const jobPrinting = (now: number, liveOf: UsageLookup = () => undefined): Printing<Job> => ({
  columns: [
    { title: "ID", value: ({ id }) => id },
    {
      title: "NAME",
      value: (job) => (job.arrayItem ? jobDisplayName(job) : cut(jobDisplayName(job))),
      shrinks: true,
    },
    { title: "STATE", value: stateText },
    { title: "NODE", value: ({ nodeId }) => (nodeId === "" ? "-" : nodeId) },
    numeric("AGE", ({ submittedAt }) => formatDuration(now - submittedAt)),
    numeric("TOOK", (job) => formatRunTime(job, now)),
    ...usageColumns(liveOf),
    { title: "WHY", value: waitReason },
    { title: "IMAGE", value: ({ spec }) => spec?.image ?? "", isWide: true },
    { title: "BY", value: ({ principal }) => principal, isWide: true },
    { title: "LABELS", value: formatLabels, isWide: true },
    { title: "COMMAND", value: ({ spec }) => (spec?.command ?? []).join(" "), isWide: true },
  ],
  data: jobRecord,
  name: ({ id }) => id,
});

/** For `ps --at`: what each job was doing then, before what became of it. */
export function pastJobPrinting(now: number): Printing<Job> {
  const { columns, ...printing } = jobPrinting(now);
  const then: Column<Job> = {
    title: "THEN",
    value: ({ stateThen, nodeThen }) =>
      stateThen === "running" ? `running${nodeThen ? ` on ${nodeThen}` : ""}` : "waiting",
  };
  return {
    ...printing,
    columns: columns.flatMap((column) => {
      if (column.title === "STATE") return [then, { ...column, title: "NOW" }];
      return ["NODE", "WHY"].includes(column.title) ? { ...column, isWide: true } : column;
    }),
  };
}

const NAME_WIDTH = 32;
const cut = (text: string): string =>
  [...text].length > NAME_WIDTH ? `${[...text].slice(0, NAME_WIDTH - 1).join("")}…` : text;

function stateText(job: Job): string {
  if (job.reason === "skipped") return job.reason;
  if (job.elements !== undefined) return progressText(job);
  const { state, reason } = job;
  const code = failureExitCode(job);
  if (code !== null) return `failed ${code}`;
  return reason === "" || reason === "queued" ? state : `${state} (${reason})`;
}

/** Why the job is waiting, or what went wrong and in which run of a schedule. */
function waitReason(job: Job): string {
  if (job.cancelledBy) return cancellerText(job);
  const why = detailText(job) || job.waitingFor;
  const run = job.state === "failed" ? runOfJob(job) : "";
  return run === "" ? why : [`in ${run}`, why].filter(Boolean).join(": ");
}

const formatLabels = ({ spec }: Job): string =>
  Object.entries(spec?.labels ?? {})
    .map(([key, value]) => (value === "" ? key : `${key}=${value}`))
    .join(",");

function formatRunTime({ startedAt, finishedAt }: Job, now: number): string {
  if (startedAt === 0) return "-";
  return formatDuration((finishedAt === 0 ? now : finishedAt) - startedAt);
}
