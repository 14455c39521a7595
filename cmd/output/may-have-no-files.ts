import type { Job } from "../../engine/client/client.ts";

/** Whether it is no error if `nl cp` finds nothing to copy. */
export const mayHaveNoFiles = (job: Job | undefined): boolean =>
  job?.state === "completed" &&
  (job.spec?.outputs === "optional" || job.spec?.mayLackArtifacts === true);
