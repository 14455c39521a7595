import type { Client } from "../../engine/client/client.ts";
import { jobPages } from "../jobs/select/job-pages.ts";
import type { Selected } from "../jobs/select/selection.ts";

type Finder = Pick<Client, "listJobs" | "getFlow" | "getJob">;

/** Expands an array, which has no output of its own, to its elements in index order. */
export async function expandArrays(
  client: Finder,
  one: Selected,
  states: readonly string[],
): Promise<readonly Selected[]> {
  const found = one.job === null ? await client.getJob(one.id) : null;
  const job = found?.ok === true ? found.value.job : one.job;
  if (job?.elements === undefined) return [one];
  const elements: Selected[] = [];
  for await (const { jobs } of jobPages(client, { array: job.id, states: [...states] })) {
    elements.push(...jobs.map((element) => ({ id: element.id, job: element })));
  }
  return elements.sort((a, b) => (a.job?.arrayIndex ?? 0) - (b.job?.arrayIndex ?? 0));
}
