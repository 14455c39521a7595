import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { earlierRun } from "../lineage/find-lineage.ts";
import type { StateStore } from "../store/state-store.ts";

/** `neededBy` below `LINEAGE_LEVEL`: only the followers of a job and of the runs before it count. */
export function neededByBefore8(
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
