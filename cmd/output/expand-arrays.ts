import type { Job, JobSelection } from "../../engine/client/client.ts";
import { isCurrent, isReplacedElement, latestRunId } from "../jobs/select/current-jobs.ts";
import { collectJobs, type JobFinder } from "../jobs/select/job-pages.ts";
import type { Selected } from "../jobs/select/selection.ts";

const AT_ONCE = 1_000;

/** Expands an array, which has no output of its own, to its elements in index order. */
export async function expandArrays(
  client: JobFinder,
  one: Selected,
  selection: JobSelection,
  onJob: (job: Job, elementCount: number) => void = () => {},
): Promise<readonly Selected[]> {
  const found = (one.job ?? one.known) ? null : await client.getJob(one.id);
  const job = found?.ok === true ? found.value.job : (one.job ?? one.known);
  // A rerun that has not started has no elements yet, but may keep those of an earlier run.
  const keepsElements = selection.latestRuns && job?.rerunOf && job.spec?.array && !job.array;
  if (!job || (job.elements === undefined && !keepsElements)) {
    if (job) onJob(job, 0);
    return [one];
  }
  const { states = [] } = selection;
  const elements =
    one.elements?.filter(({ state }) => states.length === 0 || states.includes(state)) ??
    (await collectJobs(client, { ...selection, array: job.id, withoutItems: true }));
  onJob(job, elements.length);
  elements.sort((a, b) => a.arrayIndex - b.arrayIndex);
  return elements.map((element) => ({
    id: element.id,
    job: element,
    ...((!isCurrent(one) || isReplacedElement(one, element)) && { replaced: "all" as const }),
  }));
}

/** Omits the replaced jobs and elements, except the last one with output while no rerun has started. */
export function withLatestOutput(oldestFirst: readonly Selected[]): readonly Selected[] {
  const workOf = (job: Job): string => `${latestRunId(job)}/${job.arrayIndex}`;
  const started = new Map(
    oldestFirst.flatMap(({ job }) => (job?.startedAt ? [[workOf(job), job]] : [])),
  );
  return oldestFirst.filter(
    (one) => isCurrent(one) || (one.job?.newerRun && started.get(workOf(one.job)) === one.job),
  );
}

/** Expands each group, and merges the elements of an array with those of its partial reruns. */
export async function expandGroups(
  groups: readonly (readonly Selected[])[],
  expand: (one: Selected) => Promise<readonly Selected[]>,
): Promise<readonly Selected[]> {
  const merged: (readonly Selected[])[] = [];
  const merge = async (group: readonly Selected[]): Promise<readonly Selected[]> =>
    (await Promise.all(group.map(expand)))
      .flat()
      .sort((a, b) => (a.job?.arrayIndex ?? 0) - (b.job?.arrayIndex ?? 0));
  for (let at = 0; at < groups.length; at += AT_ONCE) {
    merged.push(...(await Promise.all(groups.slice(at, at + AT_ONCE).map(merge))));
  }
  return merged.flat();
}
