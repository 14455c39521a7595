import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/**
 * Groups arrays with their reruns, each group oldest first. Arrays that only share a name stay
 * apart, so that the elements of one never replace those of the other.
 */
export function groupReruns(
  view: ClusterView,
  arrays: readonly Job[],
): readonly (readonly Job[])[] {
  const groups = new Map<JobId, Job[]>();
  for (const run of arrays.toSorted((a, b) => view.orderOf(a.id) - view.orderOf(b.id))) {
    const origin = firstRun(view, run);
    // A removed element or rerun no longer shows which array it belonged to.
    const isOrphan = !view.jobs.has(origin) && specOf(run.spec).array?.only.length !== 0;
    const group = groups.get(origin) ?? (isOrphan ? [...groups.values()].at(-1) : undefined);
    if (group === undefined) groups.set(origin, [run]);
    else group.push(run);
  }
  return [...groups.values()];
}

/** The earliest known run that this one descends from. It may have been removed. */
function firstRun(view: ClusterView, run: Job): JobId {
  const ids = new Set([run.id]);
  for (const id of ids) {
    const links = view.jobs.get(id)?.links;
    const earlier = links?.array || links?.rerunOf;
    if (earlier) ids.add(earlier);
  }
  return [...ids].at(-1) ?? run.id;
}
