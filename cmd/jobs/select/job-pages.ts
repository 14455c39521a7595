import type { Client, Job, JobSelection } from "../../../engine/client/client.ts";
import { orFail } from "../../cli/nl-failure.ts";

const PAGE = 1_000;

export type Lister = Pick<Client, "listJobs">;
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

/** Yields the pages of a filter that has ids only, newest first, up to the limit. */
export async function* jobPages(
  client: Lister,
  selection: JobSelection,
  limit = Number.POSITIVE_INFINITY,
): AsyncGenerator<JobPage> {
  let left = limit;
  for (let cursor = ""; ;) {
    const request = { ...selection, cursor, limit: Math.min(PAGE, left) };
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
