import { DEBUG_LABEL } from "../../model/jobs/debug-label.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

export const DEBUG_NAME_PREFIX = "debug:";

/** Checks the name first, so that a scan of all jobs decodes no other spec. */
export const isDebugJob = (job: Job): boolean =>
  job.spec.relates &&
  job.spec.name.startsWith(DEBUG_NAME_PREFIX) &&
  DEBUG_LABEL in specOf(job.spec).labels;
