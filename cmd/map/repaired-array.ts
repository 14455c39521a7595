import type { Client, Job, WaitElementsResponse } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { orFail } from "../cli/nl-failure.ts";
import { jobPages } from "../jobs/select/job-pages.ts";

/**
 * A replacement for `waitElements` that follows a partial rerun of an array. Once that has finished,
 * it returns the latest run of every element, in order, as if they were one array.
 */
export const waitLatestElements =
  (client: Client, rerun: Job): Client["waitElements"] =>
  async (request, signal) => {
    const own = await client.waitElements({ ...request, withOutput: false }, signal);
    if (!own.ok) return own;
    if (!own.value.done) return ok({ ...own.value, elements: [] });
    return ok({ ...own.value, ...(await latestElements(client, rerun, signal)) });
  };

async function latestElements(
  client: Client,
  rerun: Job,
  signal: AbortSignal,
): Promise<Pick<WaitElementsResponse, "array" | "elements">> {
  const byIndex = new Map<number, Job>();
  for await (const { jobs } of jobPages(client, { array: rerun.id, latestRuns: true })) {
    // Another rerun may still be running other elements.
    for (const job of jobs) {
      byIndex.set(
        job.arrayIndex,
        job.finishedAt > 0 ? job : orFail(await client.waitJob(job.id, signal)),
      );
    }
  }
  const total = rerun.spec?.array?.count ?? 0;
  const count = (state: string): number =>
    [...byIndex.values()].filter((job) => job.state === state).length;
  const [completed, failed, cancelled] = [count("completed"), count("failed"), count("cancelled")];
  const elements = Array.from({ length: total }, (_, arrayIndex) => {
    const job = byIndex.get(arrayIndex);
    // Like the server, this describes an element that is not stored by an empty id.
    if (job === undefined)
      return { job: { ...rerun, id: "", state: "", array: rerun.id, arrayIndex }, hasOutput: true };
    return { job, hasOutput: job.startedAt > 0 };
  });
  const state = failed + cancelled === 0 ? "completed" : "failed";
  const progress = { total, created: total, completed, failed, cancelled };
  return { array: { ...rerun, state, reason: "", detail: "", elements: progress }, elements };
}
