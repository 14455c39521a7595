import type { GetAttentionResponse, Job } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import { counted, formatCount, type Mark } from "./format.ts";
import { failureExitCode, jobTitle, stateText } from "./job-rows.ts";
import { originPrefix, runDate } from "./runs/run-text.ts";
import { statusMark } from "./schedule-text.ts";

/** A row of the list that `nl status`, `nl top` and the dashboard begin with. */
export type Problem = Mark & {
  readonly kind: "schedule" | "job";
  /** The name of the schedule, or the ID of the job. */
  readonly id: string;
  readonly name: string;
  /** `failed`, `alerting` or `paused`. */
  readonly state: string;
  /** Unix milliseconds; undefined if unknown. */
  readonly since: number | undefined;
  /** What follows the state, such as `step load, exit 3`. */
  readonly reason: string;
  readonly alerts: readonly string[];
  /** The job whose output shows the cause. */
  readonly job: Job | undefined;
};

export type Attention = Omit<GetAttentionResponse, "index">;

/** Failed and alerting schedules, then other failures, then paused schedules. */
export function problemsOf(attention: Attention | null | undefined): readonly Problem[] {
  const schedules = attention?.schedules.map(scheduleProblem) ?? [];
  return [
    ...schedules.filter(({ state }) => state !== "paused"),
    ...(attention?.jobs.map(jobProblem) ?? []),
    ...schedules.filter(({ state }) => state === "paused"),
  ];
}

/** A schedule can be named like the ID of a job. */
export const problemKey = ({ kind, id }: Problem): string => `${kind} ${id}`;

/** `failed: step load, exit 3; 3 runs in a row have failed` */
export function problemText({ state, reason, alerts }: Problem): string {
  const details = [reason, ...alerts].filter(Boolean).join("; ");
  return details === "" ? state : `${state}${state === "paused" ? " " : ": "}${details}`;
}

/** `2 schedules, 1 failed run, 1 paused`, including what is not listed. */
export const problemCounts = ({ schedulesTotal, jobsTotal, pausedTotal }: Attention): string =>
  [
    schedulesTotal > 0 && counted(schedulesTotal, "schedule"),
    jobsTotal > 0 && counted(jobsTotal, "failed run"),
    pausedTotal > 0 && `${formatCount(pausedTotal)} paused`,
  ]
    .filter(Boolean)
    .join(", ");

function scheduleProblem(schedule: Attention["schedules"][number]): Problem {
  const { name, state, since, job, paused, pausedUntil, timezone } = schedule;
  const until = pausedUntil ? `until ${runDate(pausedUntil, timezone)} ${timezone || "UTC"}` : "";
  const failure = [...new Set([schedule.reason, job && causeText(job)])].filter(Boolean).join(", ");
  const pause = paused && `paused ${until}`.trim();
  return {
    ...statusMark(state),
    kind: "schedule",
    id: name,
    name: cleanLine(name),
    state,
    since,
    reason: cleanLine(state === "paused" ? until : [failure, pause].filter(Boolean).join("; ")),
    alerts: schedule.alerts.map(({ detail }) => cleanLine(rejectionText(detail))),
    job,
  };
}

const jobProblem = (job: Job): Problem => ({
  ...statusMark("failed"),
  kind: "job",
  id: job.id,
  name: [originPrefix(job), jobTitle(job)].filter(Boolean).join(" › "),
  state: "failed",
  since: job.finishedAt,
  reason: [causeText(job), job.newerRun && "no rerun has repaired it"].filter(Boolean).join("; "),
  alerts: [],
  job,
});

/** `exit 3`, `3 of 200 elements`, why nl stopped the job, or why its run has failed without it. */
function causeText(job: Job): string {
  if (job.failedRun && job.state !== "failed") return cleanLine(job.failedRun.reason);
  if (job.elements?.failed) return `${stateText(job).replace("failed ", "")} elements`;
  const code = failureExitCode(job);
  if (code === null) return cleanLine(job.detail || job.reason);
  return cleanLine([`exit ${code}`, job.detail].filter(Boolean).join("; "));
}
