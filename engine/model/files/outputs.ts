import type { JobSpec } from "../job-spec.ts";

/** A job with `outputs` gets an empty directory, and keeps exactly what it puts there. */

export const OUTPUTS_VARIABLE = "NL_OUTPUTS";

/** The variable's value without the field. Not even root can create a path below it. */
export const NO_OUTPUTS = "/dev/null/this-job-lacks-the-field-outputs";

/** Stands for all of a job's outputs in its file report, and in the series of `keep`. */
export const OUTPUTS_PATTERN = "$NL_OUTPUTS";

/** Why a repair repeats a step that has completed. */
export const OLDER_FILES_REASON = "a later run has newer files";

/** Of a `JobSpec`, or of its message. */
type FileFields = Pick<JobSpec, "artifacts"> & { readonly outputs: string };

/** The names under which a job's files are counted. */
export const keptPatterns = ({ outputs, artifacts }: FileFields): readonly string[] =>
  outputs ? [OUTPUTS_PATTERN] : artifacts;

/** Whether the job keeps files other than its result. */
export const keepsFiles = (spec: FileFields): boolean => keptPatterns(spec).length > 0;
