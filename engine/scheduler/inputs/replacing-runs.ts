import type { JobId } from "../../model/ids.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import { expiredElement } from "../../state/arrays/displaced-elements.ts";
import { indexesOf } from "../../state/arrays/element-id.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isPartialRun } from "../../state/flows/rerun-links.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { perState } from "../../state/per-state.ts";

export type Dependent = Owned & Partial<Pick<Job, "links">>;

/**
 * The completed reruns of a job and of its reruns, oldest first. An array counts as completed when
 * partial reruns have completed its other elements.
 */
export function replacingRuns(view: ClusterView, owner: Dependent, id: JobId): readonly Job[] {
  const reruns = (earlier: JobId): readonly Job[] =>
    directReruns(view, earlier).filter((run) => mayReplace(owner, run));
  const first = view.jobs.get(id);
  const runs = new Set(first && completingRuns(view, first, reruns));
  const addCompleted = (run: Job): void => {
    const parts = completingRuns(view, run, reruns);
    if (run.state === "completed" || parts.length > 0) runs.add(run);
    for (const part of parts) runs.add(part);
  };
  // Whether each run counts. A map's iterator also visits what is added meanwhile.
  const reached = new Map([[id, true]]);
  for (const [earlier, isCounted] of reached) {
    for (const run of reruns(earlier).filter((one) => !reached.has(one.id))) {
      // Some elements are of no use without the run that has the others.
      const isCandidate = !runs.has(run) && (isCounted || !isPartialRun(run));
      if (isCandidate) addCompleted(run);
      reached.set(run.id, runs.has(run));
    }
  }
  return [...runs].sort((a, b) => view.orderOf(a.id) - view.orderOf(b.id));
}

/** For a step of a flow, reruns in another flow do not count: their code or data may differ. */
export const mayReplace = (owner: Dependent, rerun: Job): boolean =>
  mayAccess(owner, rerun) && !(owner.links?.flow && rerun.links?.flow);

/** The reruns of a job and of its elements. */
export function directReruns(view: ClusterView, id: JobId): readonly Job[] {
  const hasElements = view.jobs.get(id)?.links?.elements != null;
  return [...view.rerunsOf(id), ...(hasElements ? (elementReruns(view).get(id) ?? []) : [])];
}

/** The partial reruns that together complete an unsuccessful array; none while they leave a gap. */
function completingRuns(
  view: ClusterView,
  run: Job,
  reruns: (id: JobId) => readonly Job[],
): readonly Job[] {
  if (run.state === "completed" || !isJobFinished(run) || !run.links?.elements) return [];
  const all = new Set([run]);
  for (const { id } of all) for (const part of reruns(id).filter(isPartialRun)) all.add(part);
  const parts = [...all].filter(
    (one) => one !== run && isJobFinished(one) && (one.links?.elements?.completed ?? 0) > 0,
  );
  if (parts.length === 0) return [];
  const completed = new Set([run, ...parts].flatMap((one) => completedIndexes(view, one)));
  return runIndexes(run).every((index) => completed.has(index)) ? parts : [];
}

const completedIndexes = (view: ClusterView, run: Job): readonly number[] =>
  runIndexes(run).filter(
    (index) =>
      (view.element(run.id, index) ?? expiredElement(view, run, index))?.state === "completed",
  );

function runIndexes({ spec }: Job): readonly number[] {
  const { array } = specOf(spec);
  return array === null ? [] : indexesOf(array);
}

/** Indexed once per state of the view, because one listing may contain thousands of arrays. */
const elementReruns = perState((view): ReadonlyMap<string, readonly Job[]> => {
  const byArray = new Map<string, Job[]>();
  for (const id of view.reranJobs()) {
    const parent = view.jobs.get(id)?.links?.array;
    if (!parent) continue;
    const reruns = byArray.get(parent) ?? [];
    for (const run of view.rerunsOf(id)) reruns.push(run);
    byArray.set(parent, reruns);
  }
  return byArray;
});
