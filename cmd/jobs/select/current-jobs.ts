import type { Job, JobSelection } from "../../../engine/client/client.ts";
import { jobPages, type Lister } from "./job-pages.ts";
import { latestRunId, Replacements, remainingState } from "./replacements.ts";
import type { Selected } from "./selection.ts";

/** Lists the jobs of a filter, newest first, and marks what matching reruns have replaced. */
export async function* markedPages(
  client: Lister,
  given: JobSelection,
): AsyncGenerator<readonly Selected[]> {
  // The rerun of a step belongs to its flow.
  const selection = { ...given, ...(given.flow && { withReruns: true }) };
  const replacements = new Replacements(client, selection);
  const { states = [] } = selection;
  const mark = async (job: Job): Promise<Selected> => {
    const replaced = await replacements.of(job);
    if (replaced === undefined) return { id: job.id, job };
    const isDropped =
      replaced !== "all" &&
      states.length > 0 &&
      !states.includes("completed") &&
      !states.includes(await remainingState(client, job, replaced));
    return { id: job.id, job, replaced: isDropped ? "all" : replaced };
  };
  for await (const { jobs } of jobPages(client, selection)) {
    const page: Selected[] = [];
    for (const job of jobs) page.push(job.newerRun ? await mark(job) : { id: job.id, job });
    yield page;
  }
}

export const isCurrent = ({ replaced }: Selected): boolean => replaced !== "all";

/** Each job with its reruns, by default without the replaced ones. A rerun has the position of its job. */
export function inSubmissionOrder(
  newestFirst: readonly Selected[],
  isWanted: (one: Selected) => boolean = isCurrent,
): readonly (readonly Selected[])[] {
  const runs = Map.groupBy(newestFirst.toReversed(), ({ id, job }) =>
    job ? latestRunId(job) : id,
  );
  return [...runs.values()].map((all) => all.filter(isWanted)).filter(({ length }) => length > 0);
}

/** A rerun replaces an element only once that has finished. */
export const isReplacedElement = ({ replaced }: Selected, element: Job): boolean =>
  element.array !== "" &&
  element.finishedAt > 0 &&
  typeof replaced === "object" &&
  replaced.has(element.arrayIndex);
