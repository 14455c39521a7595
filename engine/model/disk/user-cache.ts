import { leavesFiles } from "../files/artifact-paths.ts";
import type { JobSpec } from "../job-spec.ts";
import { USER_CACHE } from "../node/permissions.ts";

export const writesUserCache = ({ volumes }: JobSpec): boolean =>
  volumes.some(({ source, readOnly }) => source === USER_CACHE && !readOnly);

/**
 * Whether the job is accepted and started on a low disk. nl never deletes from `user-cache`, so only
 * its owner's job can. A job that stores files or creates other jobs is more than that.
 */
export const mayPruneCache = (spec: JobSpec): boolean =>
  writesUserCache(spec) && spec.upload === "" && !leavesFiles(spec) && spec.array === null;
