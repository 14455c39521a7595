import { type Command, JobStatus } from "../../../../proto/gen/compat/nomad_lite.ts";
import type { LogEntry } from "../../../../proto/gen/nl/v1/cluster.ts";
import type { Job } from "../../../../proto/gen/nl/v1/jobs.ts";
import type { Numbers } from "../call-api.ts";
import { uuidOf } from "../job-uuid.ts";
import { commandLine } from "./job-info.ts";

/** A job, or an attempt of it, in the line that describes an entry. */
const JOBS = /\b([0-9a-hjkmnp-tv-z]{12})(?=[., ]|$)/g;
/** What is said there of an attempt. */
const REPORTS = /\b([0-9a-hjkmnp-tv-z]{12})\.\d+ ([a-z-]+)(?: (\d+))?/g;

type Known = {
  readonly numbers: Numbers;
  /** The submitted jobs that are still there: the log has no room for what they run. */
  readonly jobs: ReadonlyMap<string, Job>;
};

const jobsIn = ({ summary }: LogEntry): readonly string[] =>
  [...summary.matchAll(JOBS)].map(([, id = ""]) => id);

/** The jobs whose submissions are among these entries, one of each. */
export const submittedIn = (entries: readonly LogEntry[]): readonly string[] =>
  entries.flatMap((entry) => (entry.command === "submit-jobs" ? jobsIn(entry).slice(0, 1) : []));

/**
 * The entry as one of nomad-lite's commands. An entry of nl may be about many jobs: one is named.
 * Undefined: they have none like it.
 */
export function commandOf(entry: LogEntry, { numbers, jobs }: Known): Command | undefined {
  const [id = ""] = jobsIn(entry);
  const jobId = uuidOf(id);
  const words = entry.summary.split(" ");
  switch (entry.command) {
    case "submit-jobs":
      return is({ $case: "submitJob", value: { jobId, ...submission(entry, jobs.get(id)) } });
    case "cancel-job":
      return is({ $case: "cancelJob", value: { jobId } });
    case "assign-attempts": {
      const worker = words[words.indexOf("to") + 1]?.replace(",", "") ?? "";
      return is({ $case: "assignJob", value: { jobId, workerId: numbers.of(worker) } });
    }
    case "report-attempts": {
      const updates = [...entry.summary.matchAll(REPORTS)].map(updateOf);
      return is({ $case: "batchUpdateJobStatus", value: { updates } });
    }
    case "register-node":
      return is({ $case: "registerWorker", value: { workerId: numbers.of(words[1] ?? "") } });
    default:
      return undefined;
  }
}

const is = (commandType: Command["commandType"]): Command => ({ commandType });

function submission({ summary }: LogEntry, job: Job | undefined) {
  if (job === undefined) return { command: summary, createdAtMs: 0 };
  const image = job.spec?.image || undefined;
  return { command: commandLine(job), createdAtMs: job.submittedAt, image };
}

function updateOf([, id = "", word = "", code]: readonly string[]) {
  const exitCode = code === undefined ? undefined : Number(code);
  return { jobId: uuidOf(id), status: statusOf(word, exitCode), executedBy: 0, exitCode };
}

function statusOf(word: string, exitCode: number | undefined): JobStatus {
  if (word === "starting" || word === "running") return JobStatus.RUNNING;
  if (word === "declined") return JobStatus.PENDING;
  if (word === "cancelled") return JobStatus.CANCELLED;
  return word === "exited" && exitCode === 0 ? JobStatus.COMPLETED : JobStatus.FAILED;
}
