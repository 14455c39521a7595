import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { orFail } from "../../cli/nl-failure.ts";

const PAGE = 1_000;

export type Lister = Pick<Client, "listJobs" | "getFlow">;
export type JobFinder = Lister & Pick<Client, "getJob">;

export type JobPage = {
  readonly jobs: readonly Job[];
  /** 0: not counted. */
  readonly total: number;
  readonly ageMillis: number;
  /** Empty on the last page. */
  readonly nextCursor: string;
  /** Absent if the server has ignored that option. */
  readonly withElements?: boolean | undefined;
};

/**
 * Yields pages, newest first, up to the limit, holding one page in memory at a time. A flow may be
 * given by its name.
 */
export async function* jobPages(
  client: Lister,
  selection: JobSelection,
  limit = Number.POSITIVE_INFINITY,
): AsyncGenerator<JobPage> {
  const flow = await flowId(client, selection.flow ?? "");
  let left = limit;
  for (let cursor = ""; ;) {
    const request = { ...selection, flow, cursor, limit: Math.min(PAGE, left) };
    const page = orFail(await client.listJobs(request));
    yield page;
    left -= page.jobs.length;
    cursor = page.nextCursor;
    if (cursor === "" || left <= 0) return;
  }
}

/** The jobs of all those pages. */
export async function collectJobs(
  client: Lister,
  selection: JobSelection,
  limit?: number,
): Promise<Job[]> {
  return (await Array.fromAsync(jobPages(client, selection, limit))).flatMap(({ jobs }) => jobs);
}

/** Resolved once, because another flow may take the name while pages are read. */
async function flowId(client: Lister, word: string): Promise<string> {
  return word === "" || isJobId(word)
    ? word
    : (orFail(await client.getFlow(word)).flow?.id ?? word);
}
