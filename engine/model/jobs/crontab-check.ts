import type { JobSpec } from "../job-spec.ts";

/** No shell, signal or convention uses this exit code, so a line is unlikely to end with it. */
export const EXIT_SKIP = 197;

/**
 * Whether the job is an adopted line, whose entrypoint exits with `EXIT_SKIP` once the crontab no
 * longer has it. That makes it no poll: each of its times has work of its own.
 */
export const hasCrontabCheck = ({ emptyOnExit, entrypoint }: JobSpec): boolean =>
  emptyOnExit === EXIT_SKIP && entrypoint.length > 0;
