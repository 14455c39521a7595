import type { JobId } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StateStore } from "../store/state-store.ts";

/**
 * A job that is not over and gets the files of this one, which are found by its record: without that
 * it would start as if there had never been any. Null: nobody needs them. What belongs to somebody
 * else is brought to no job, and stays for none.
 */
export function neededBy(
  { jobs, relations }: Pick<StateStore, "jobs" | "relations">,
  job: Job,
): JobId | null {
  // Those of an element are its array's, and what ran again stands for the first run.
  const array = job.links?.array ? jobs.get(job.links.array) : undefined;
  for (const run of [job.id, array?.id, (array ?? job).links?.rerunOf]) {
    const follower = run ? relations.followerOf(run, job.principal) : undefined;
    if (follower === undefined) continue;
    const { artifacts, result } = specOf(job.spec);
    return artifacts.length > 0 || result !== "" ? follower : null;
  }
  return null;
}
