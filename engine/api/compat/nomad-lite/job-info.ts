import { type JobInfo, JobStatus } from "../../../../proto/gen/compat/nomad_lite.ts";
import type { Job } from "../../../../proto/gen/nl/v1/jobs.ts";
import type { Numbers } from "../call-api.ts";
import { uuidOf } from "../job-uuid.ts";

const STATUS: ReadonlyMap<string, JobStatus> = new Map([
  ["pending", JobStatus.PENDING],
  ["assigned", JobStatus.RUNNING],
  ["running", JobStatus.RUNNING],
  ["completed", JobStatus.COMPLETED],
  ["failed", JobStatus.FAILED],
  ["cancelled", JobStatus.CANCELLED],
]);

/** An empty result matches all states. */
export const statesOf = (status: JobStatus): string[] =>
  [...STATUS].filter(([, one]) => one === status).map(([state]) => state);

export const jobInfo = (job: Job, numbers: Numbers): JobInfo => ({
  jobId: uuidOf(job.id),
  command: commandLine(job),
  status: STATUS.get(job.state) ?? JobStatus.UNSPECIFIED,
  assignedWorker: numbers.of(job.nodeId),
  createdAtMs: job.submittedAt,
  completedAtMs: job.finishedAt === 0 ? undefined : job.finishedAt,
});

/** The script passed to `sh -c`, or the arguments of any other command. */
export function commandLine({ spec }: Job): string {
  const words = spec?.command ?? [];
  const [shell, flag, line, ...more] = words;
  const isLine = shell === "sh" && flag === "-c" && line !== undefined && more.length === 0;
  return isLine ? line : words.join(" ");
}
