import type { Job, JobSelection } from "../../engine/client/client.ts";
import { collectJobs, type JobFinder } from "../jobs/select/job-pages.ts";
import type { Selected } from "../jobs/select/selection.ts";

/** Expands an array, which has no output of its own, to its elements in index order. */
export async function expandArrays(
  client: JobFinder,
  one: Selected,
  selection: JobSelection,
  onJob: (job: Job, elementCount: number) => void = () => {},
): Promise<readonly Selected[]> {
  const found = one.job === null ? await client.getJob(one.id) : null;
  const job = found?.ok === true ? found.value.job : one.job;
  // A rerun that has not started has no elements yet, but may keep those of an earlier run.
  const keepsElements = selection.latestRuns && job?.rerunOf && job.spec?.array && !job.array;
  if (!job || (job.elements === undefined && !keepsElements)) {
    if (job) onJob(job, 0);
    return [one];
  }
  const elements = await collectJobs(client, { ...selection, array: job.id });
  onJob(job, elements.length);
  elements.sort((a, b) => a.arrayIndex - b.arrayIndex);
  return elements.map((element) => ({ id: element.id, job: element }));
}
