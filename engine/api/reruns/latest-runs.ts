import type { JobId } from "../../model/ids.ts";
import { hasOtherItems } from "../../model/job-fields/items-from.ts";
import { directReruns } from "../../scheduler/inputs/replacing-runs.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { isPartialRun, withEarlierRuns } from "../../state/flows/rerun-links.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { perState } from "../../state/per-state.ts";
import { jobName } from "../history/spec-texts.ts";
import { CurrentRuns } from "./current-runs.ts";

/** Lists need the first run of every job in a chain. */
const firstRuns = perState(() => new Map<JobId, Job>());

/** The current runs of a flow's step. Reruns in a later flow belong to that flow. */
export function stepRuns(view: ClusterView, flow: Owned, step: JobId): CurrentRuns | null {
  const chain = ancestry(view, step, isPartialRun);
  const runs = descendants(view, chain, (run) => mayAccess(flow, run) && !run.links?.flow);
  return currentRuns(view, runs);
}

/** A job, the runs that it repeats and all their reruns of the same name, oldest first. */
export function namedRuns(view: ClusterView, job: Job): readonly Job[] {
  const isAlike = (run: Job): boolean => mayAccess(job, run) && jobName(run) === jobName(job);
  const chain = ancestry(view, job.id, (_, earlier) => earlier === undefined || isAlike(earlier));
  return relatedRuns(view, chain, isAlike);
}

/** The current runs of the work of one job: a run that it replaced in full does not count. */
export function ownRuns(view: ClusterView, job: Job): CurrentRuns {
  const chain = ancestry(view, job.id, isPartialRun);
  const runs = descendants(view, chain, (run) => mayAccess(job, run));
  return currentRuns(view, runs) ?? new CurrentRuns(view, job, []);
}

/** The latest run of a job or an element, if that is another job. */
export const newerRun = (view: ClusterView, job: Job): Job | undefined =>
  new RunFinder(view).newer(job);

/** Finds the other runs of many jobs in one state of the view, and walks each chain only once. */
export class RunFinder {
  readonly #view: ClusterView;
  readonly #known = new Map<JobId, readonly Job[]>();

  constructor(view: ClusterView) {
    this.#view = view;
  }

  /** All stored runs of a job that is not an element, oldest first. */
  all(job: Job): readonly Job[] {
    const known = this.#known.get(job.id);
    if (known !== undefined) return known;
    const chain = ancestry(this.#view, job.id, () => true);
    const runs = relatedRuns(this.#view, chain, (run) => mayAccess(job, run));
    if (runs.length > 1) for (const { id } of runs) this.#known.set(id, runs);
    return runs;
  }

  /** See `newerRun`. */
  newer(job: Job): Job | undefined {
    const whole = isElement(job) ? this.#view.jobs.get(job.links?.array as JobId) : job;
    if (whole === undefined) return undefined;
    const runs = this.all(whole);
    const index = job.links?.index ?? 0;
    const isCandidate = (run: Job): boolean =>
      whole === job || run.id === whole.id || hasIndex(run, index);
    const run = runs.findLast(isCandidate);
    if (run === undefined || run.id === whole.id) return undefined;
    return whole === job ? run : (this.#view.element(run.id, index) ?? run);
  }
}

/** The flow of a job, or of the step that it reruns; empty if there is none. */
export const originalFlow = (view: ClusterView, job: Job): string =>
  job.links?.flow || (firstRun(view, job).links?.flow ?? "");

/** The step that a job or its array is or reruns; outside a flow, its oldest stored run. */
export function firstRun(view: ClusterView, job: Job): Job {
  if (job.links === null) return job;
  const known = firstRuns(view);
  const continues = ({ id, links }: Job): boolean => !links?.flow && !known.has(id);
  const ids = ancestry(view, (job.links.array || job.id) as JobId, continues);
  const runs = ids.flatMap((id) => view.jobs.get(id) ?? []);
  const oldest = runs.at(-1) ?? job;
  const first = known.get(oldest.id) ?? oldest;
  for (const { id } of runs.slice(0, -1)) known.set(id, first);
  return first;
}

function hasIndex({ spec }: Job, index: number): boolean {
  const { array } = specOf(spec);
  if (array === null) return false;
  return array.only.length === 0 ? index < array.count : array.only.includes(index);
}

/** The id and those of the runs that it repeats, which may have been deleted. */
function ancestry(
  view: ClusterView,
  id: JobId,
  continues: (run: Job, earlier: Job | undefined) => boolean,
): readonly JobId[] {
  const isRun = (one: JobId): boolean =>
    !view.jobs.get(one)?.links?.array && !view.expired(one)?.link?.isPartial;
  const ids = new Set([id]);
  for (const one of ids) {
    const run = view.jobs.get(one);
    if (!run?.links?.rerunOf) continue;
    const earlier = withEarlierRuns(view, [run.links.rerunOf]).find(isRun) ?? one;
    const job = view.jobs.get(earlier);
    if ((job === undefined || mayAccess(run, job)) && continues(run, job)) ids.add(earlier);
  }
  return [...ids];
}

/** Like `descendants`, but also from before deleted runs, so that one walk serves a whole chain. */
function relatedRuns(
  view: ClusterView,
  chain: readonly JobId[],
  accepts: (run: Job) => boolean,
): readonly Job[] {
  let root: JobId | undefined;
  for (const id of withEarlierRuns(view, chain.slice(-1)).drop(1)) {
    const run = view.jobs.get(id);
    if (run !== undefined && isElement(run)) continue;
    if (run !== undefined && !accepts(run)) break;
    root = id;
  }
  const own = descendants(view, chain, accepts);
  if (root === undefined) return own;
  const all = descendants(view, [root], accepts);
  const ids = new Set(all.map(({ id }) => id));
  // The partial reruns of a deleted full run do not continue the runs before it.
  return own.every(({ id }) => ids.has(id)) ? all : own;
}

/** The stored jobs among `first` and their accepted reruns, oldest first. */
function descendants(
  view: ClusterView,
  first: readonly JobId[],
  accepts: (run: Job) => boolean,
): readonly Job[] {
  const ids = new Set(first);
  for (const id of ids) {
    for (const run of directReruns(view, id)) if (accepts(run)) ids.add(run.id);
  }
  const runs = [...ids].flatMap((id) => view.jobs.get(id) ?? []);
  return runs.sort((a, b) => view.orderOf(a.id) - view.orderOf(b.id));
}

export function currentRuns(view: ClusterView, runs: readonly Job[]): CurrentRuns | null {
  // The first run is the fallback, so a job without reruns costs no decoding of its spec.
  const lastFull = runs.findLastIndex((run, i) => i === 0 || !isPartialRun(run));
  const [full, ...parts] = runs.slice(lastFull);
  if (full === undefined) return null;
  const own = parts.filter(
    ({ spec }) => !hasOtherItems(specOf(spec).array, specOf(full.spec).array),
  );
  return new CurrentRuns(view, full, own);
}
