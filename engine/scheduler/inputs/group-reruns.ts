import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { withEarlierRuns } from "../../state/flows/rerun-links.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { perState } from "../../state/per-state.ts";

const firstRuns = perState(() => new Map<JobId, JobId>());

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
    const newest = isOrphan(view, run) ? [...groups.values()].at(-1) : undefined;
    const group = groups.get(origin) ?? newest;
    if (group === undefined) groups.set(origin, [run]);
    else group.push(run);
  }
  return [...groups.values()];
}

/** A partial rerun of a removed element or rerun, which no longer shows its array. */
export const isOrphan = (view: ClusterView, run: Job): boolean =>
  (specOf(run.spec).array?.only.length ?? 0) > 0 && !view.jobs.has(firstRun(view, run));

/** The earliest known run that this one descends from. It may have been removed. */
function firstRun(view: ClusterView, run: Job): JobId {
  const known = firstRuns(view);
  let first = run.id;
  for (const id of withEarlierRuns(view, [run.id])) {
    first = known.get(id) ?? id;
    if (known.has(id)) break;
  }
  known.set(run.id, first);
  return first;
}
