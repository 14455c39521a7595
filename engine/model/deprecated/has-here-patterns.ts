import type { JobSpec } from "../job-spec.ts";

/** Whether a stored job had nl infer which matches in its `here` directory it wrote (ADR-0172). */
export const hasHerePatterns = ({ here, artifacts }: JobSpec): boolean =>
  here !== "" && artifacts.length > 0;
