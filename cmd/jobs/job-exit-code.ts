import type { Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { failureExitCode } from "../../engine/model/failure-exit-code.ts";
import { EXIT_FAILED, EXIT_NL_ERROR } from "../cli/report-error.ts";

const EXIT_TERMINATED = 143;

/** What `run`, `submit --wait` and `wait` exit with: the job's own code where it has one. */
export function jobExitCode(job: Job): number {
  if (job.state === "completed") return 0;
  if (job.reason === "elements") return EXIT_FAILED;
  if (job.state === "cancelled") return EXIT_TERMINATED;
  return failureExitCode({
    reason: job.reason,
    exitCode: job.exitCode ?? null,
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
  const why = job.detail === "" ? "" : `: ${cleanLine(job.detail)}`;
  const isSilent = why === "" && job.state === "completed";
  return isSilent ? "" : sentenceWith(why, job);
}

function sentenceWith(why: string, job: Job): string {
  if (job.state === "completed") return `${job.id} completed${why}`;
  if (job.reason === "exit-code") return why === "" ? "" : `${job.id} failed${why}`;
  const bySignal = job.reason === "signal" || job.reason === "killed";
  if (bySignal && job.signal !== "") return `${job.id} was terminated by ${job.signal}${why}`;
  if (job.reason === "skipped") return `${job.id} was skipped${why}`;
  if (job.state === "cancelled") return `${job.id} was cancelled${why}`;
  const reason = job.reason === "" ? "failed" : job.reason;
  const where = job.nodeId === "" ? "" : ` on ${cleanLine(job.nodeId)}`;
  return `${job.id} ${job.state}${where} (${reason})${why}`;
}
