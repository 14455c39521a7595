import type { Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { failureExitCode } from "../../engine/model/jobs/failure-exit-code.ts";
import { outcomeText } from "../../engine/model/notes/job-notes.ts";
import { EXIT_FAILED, EXIT_NL_ERROR } from "../cli/report-error.ts";

const EXIT_TERMINATED = 143;

/** What `run`, `submit --wait` and `wait` exit with: the job's own code where it has one. */
export function jobExitCode(job: Job): number {
  if (job.state === "completed") return 0;
  if (job.reason === "elements") return EXIT_FAILED;
  if (job.state === "cancelled")
    return (job.reason === "skipped" && job.exitCode) || EXIT_TERMINATED;
  return failureExitCode({
    reason: job.reason,
    // A task that nl has stopped can exit with 0.
    exitCode: job.exitCode || null,
    signal: job.signal,
  });
}

/** The stable error code of a job that never ran, for scripts; null if it had an attempt. */
export function failureCode(job: Job): string | null {
  const neverRan = job.state === "failed" && job.exitCode === undefined && job.signal === "";
  const isNls = neverRan && jobExitCode(job) === EXIT_NL_ERROR;
  return isNls && job.reason !== "" ? job.reason.replaceAll("-", "_") : null;
}

/** Describes how a job finished if its exit code does not; otherwise empty. */
export function endSentence(job: Job): string {
  const text = outcomeText(job);
  return text && cleanLine(`${job.id} ${text}`);
}
