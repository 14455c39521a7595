import type { JobSpec } from "../job-spec.ts";

/** Whether nl must infer which matches in a `here` directory the job has written (ADR-0133). */
export const hasHerePatterns = ({ here, artifacts }: JobSpec): boolean =>
  here !== "" && artifacts.length > 0;
