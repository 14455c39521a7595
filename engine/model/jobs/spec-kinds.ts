import type { JobSpec } from "../job-spec.ts";

/**
 * The kinds of job that follow other rules. Each is declared here: the fields that its author writes,
 * and the test that reads them. No other code knows these marks (ADR-0217).
 *
 * The marks are stored, and are in exported files, so they cannot change. Apply calls `isCrontabLine`
 * and `isForeignJob`, so their answers are frozen.
 */

/** No shell, signal or convention uses this exit code, so a line is unlikely to end with it. */
export const EXIT_SKIP = 197;

/**
 * An adopted line of a crontab, in the fields of a job file. Its script exits with `EXIT_SKIP` once
 * the crontab no longer has the line. That makes it no poll: each of its times has work of its own.
 */
export const crontabLineFields = (script: string, schedule: string) => ({
  entrypoint: ["/bin/sh", script, schedule],
  empty_on_exit: EXIT_SKIP,
});

type CrontabMarks = Pick<JobSpec, "emptyOnExit"> & { readonly entrypoint: readonly unknown[] };

export const isCrontabLine = ({ emptyOnExit, entrypoint }: CrontabMarks): boolean =>
  emptyOnExit === EXIT_SKIP && entrypoint.length > 0;

/** The same test for a job file that has not been parsed. */
export const describesCrontabLine = (fields: Readonly<Record<string, unknown>>): boolean =>
  fields["empty_on_exit"] === EXIT_SKIP && "entrypoint" in fields;

/** Whether a job starts with the script of a crontab. An edited export may lack the exit code. */
export const hasCrontabScript = ({ entrypoint }: Pick<JobSpec, "entrypoint">): boolean =>
  /\/crontab\/[^/]+\/start$/.test(entrypoint[1] ?? "");

/** A batch script is the file with this path: Slurm's name for the copy that it runs. */
export const BATCH_SCRIPT_PATH = "/tmp/slurm_script";

/** The artifacts of a batch script whose user has named none: its whole directory. */
export const BATCH_ARTIFACTS: readonly string[] = ["**"];

export const keepsAllByDefault = ({ artifacts, files }: JobSpec): boolean =>
  artifacts.join() === BATCH_ARTIFACTS.join() &&
  files.some(({ path }) => path === BATCH_SCRIPT_PATH);

/** Marks a job that was submitted through the API of nomad-lite or Conductor. */
export const COMPAT_LABEL = "nl.compat";

/**
 * Whether the job was written for another scheduler, and expects its rules: an interrupted job
 * starts again, and only the command's exit code counts.
 */
export const isForeignJob = ({ env, labels }: Pick<JobSpec, "env" | "labels">): boolean =>
  "SLURM_JOB_NAME" in env || COMPAT_LABEL in labels;
