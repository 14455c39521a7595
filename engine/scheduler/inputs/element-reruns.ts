import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isArray, isElement } from "../../state/flows/job-relations.ts";
import { withEarlierRuns } from "../../state/flows/rerun-links.ts";

/**
 * The rerun of an element is an array of one. A job that depends on the element alone still expects
 * a single directory and a single result, so the newest completed element stands for those arrays.
 */
export function withElementReruns(
  view: ClusterView,
  after: readonly Dependency[],
  runs: ReadonlySet<Job>,
): readonly Job[] {
  const named = new Set(after.map(({ job }) => job));
  const result = new Set(runs);
  for (const element of after.flatMap(({ job }) => view.jobs.get(job as JobId) ?? [])) {
    const { links } = element;
    if (links === null || !isElement(element) || named.has(links.array)) continue;
    const again = [...runs]
      .filter(
        (run) => isArray(run) && withEarlierRuns(view, [run.id]).some((id) => id === element.id),
      )
      .sort((a, b) => view.orderOf(a.id) - view.orderOf(b.id));
    const candidates = [element, ...again.flatMap(({ id }) => view.element(id, links.index) ?? [])];
    const newest = candidates.findLast(({ state }) => state === "completed");
    if (again.length === 0 || newest === undefined) continue;
    for (const run of [element, ...again]) result.delete(run);
    result.add(newest);
  }
  return [...result];
}
