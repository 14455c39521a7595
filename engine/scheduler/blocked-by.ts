import type { JobId } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../state/jobs/spec-of.ts";

/** What a blocked job waits for: first its dependencies, then the job that holds its key. */
export function blockedBy(view: ClusterView, job: Job): string {
  const { after, concurrency } = specOf(job.spec);
  const open = after.flatMap(({ job: id }) => {
    const before = view.jobs.get(id as JobId);
    return before === undefined || isJobFinished(before) ? [] : [before];
  });
  const [first, ...more] = open;
  if (first !== undefined) {
    return `waits for ${named(first)}${more.length === 0 ? "" : ` and ${more.length} more`}`;
  }
  const holder = view.jobs.get(view.keyHolder(concurrency?.key ?? "") ?? job.id);
  return holder === undefined || holder.id === job.id
    ? "waits for other jobs"
    : `waits for ${named(holder)}, which holds the key ${concurrency?.key}`;
}

const named = ({ id, spec }: Job): string => `${specOf(spec).name || "job"} (${id})`;
