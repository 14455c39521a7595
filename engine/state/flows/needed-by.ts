import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StateStore } from "../store/state-store.ts";
import { earlierRun } from "./rerun-links.ts";

/**
 * An unfinished job that receives this job's files, or null. The files are found through the
 * record, so without it the dependent would start with no inputs. Files are never staged for
 * another user's job, so such a job does not count.
 */
export function neededBy(
  state: Pick<StateStore, "jobs" | "expired" | "relations" | "featureLevel">,
  job: Job,
): JobId | null {
  const { jobs, relations, featureLevel } = state;
  // An element's files belong to its array, and a rerun replaces the runs before it.
  const array = job.links?.array ? jobs.get(job.links.array) : undefined;
  const runs = new Set([job.id, array?.id, (array ?? job).links?.rerunOf]);
  for (const run of runs) {
    if (!run) continue;
    if (featureLevel >= V1_LEVEL) runs.add(earlierRun(state, run));
    const follower = relations.followerOf(run, job.principal);
    if (follower === undefined) continue;
    const { artifacts, result } = specOf(job.spec);
    return artifacts.length > 0 || result !== "" ? follower : null;
  }
  return null;
}
