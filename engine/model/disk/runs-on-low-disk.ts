import { leavesFiles } from "../files/artifact-paths.ts";
import type { JobSpec } from "../job-spec.ts";
import { mayPruneCache } from "./user-cache.ts";

/** This much of the output of a job that runs on a low disk is stored even if the disk is almost full. */
export const LOW_DISK_OUTPUT_BYTES = 256 * 1024;

/**
 * Whether the job starts on a node that is low on disk space. The lines of a crontab do, as under
 * cron, because one of them may be what reports the shortage or ends it.
 */
export const runsOnLowDisk = (spec: JobSpec): boolean =>
  mayPruneCache(spec) || (spec.oversubscribe && !leavesFiles(spec) && spec.array === null);
