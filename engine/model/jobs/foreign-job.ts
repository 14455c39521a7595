import type { JobSpec } from "../job-spec.ts";

/** Marks a job that was submitted through the API of nomad-lite or Conductor. */
export const COMPAT_LABEL = "nl.compat";

/**
 * Whether the job was written for another scheduler, and expects its rules: an interrupted job
 * starts again, and only the command's exit code counts. Apply calls it.
 */
export const isForeignJob = ({ env, labels }: Pick<JobSpec, "env" | "labels">): boolean =>
  "SLURM_JOB_NAME" in env || COMPAT_LABEL in labels;
