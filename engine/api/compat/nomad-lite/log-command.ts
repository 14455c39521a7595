import { type Command, JobStatus } from "../../../../proto/gen/compat/nomad_lite.ts";
import type { LogEntry } from "../../../../proto/gen/nl/v1/cluster.ts";
import type { Job } from "../../../../proto/gen/nl/v1/jobs.ts";
import type { Numbers } from "../call-api.ts";
import { uuidOf } from "../job-uuid.ts";
import { commandLine } from "./job-info.ts";

/** Matches a job or attempt id in the description of a log entry. */
const JOBS = /\b([0-9a-hjkmnp-tv-z]{12})(?=[., ]|$)/g;
/** The attempt states that appear in those descriptions. */
const REPORTS = /\b([0-9a-hjkmnp-tv-z]{12})\.\d+ ([a-z-]+)(?: (\d+))?/g;

type Known = {
  readonly numbers: Numbers;
  /** The submitted jobs that still exist: the log listing does not include their commands. */
  readonly jobs: ReadonlyMap<string, Job>;
};

const jobsIn = ({ summary }: LogEntry): readonly string[] =>
  [...summary.matchAll(JOBS)].map(([, id = ""]) => id);

/** The jobs submitted by these entries, one per entry. */
export const submittedIn = (entries: readonly LogEntry[]): readonly string[] =>
  entries.flatMap((entry) => (entry.command === "submit-jobs" ? jobsIn(entry).slice(0, 1) : []));

/**
 * Translates an entry to a nomad-lite command. An nl entry may concern many jobs, of which one is
 * named. Undefined if nomad-lite has no equivalent.
 */
export function toNomadCommand(entry: LogEntry, { numbers, jobs }: Known): Command | undefined {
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
  return { jobId: uuidOf(id), status: toJobStatus(word, exitCode), executedBy: 0, exitCode };
}

function toJobStatus(word: string, exitCode: number | undefined): JobStatus {
  if (word === "starting" || word === "running") return JobStatus.RUNNING;
  if (word === "declined") return JobStatus.PENDING;
  if (word === "cancelled") return JobStatus.CANCELLED;
  return word === "exited" && exitCode === 0 ? JobStatus.COMPLETED : JobStatus.FAILED;
}
