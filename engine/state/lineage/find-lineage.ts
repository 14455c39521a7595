import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import type { Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { perState } from "../per-state.ts";
import { Family, type Found } from "./family.ts";
import type { Lineage, Member } from "./lineage.ts";
import { runOf } from "./run.ts";

type Kept = { readonly families: Map<JobId, Family>; rerunCount: number; changeCount: number };

/** By `ClusterView.newReruns`, so that any deletion drops them. */
const keptFamilies = new WeakMap<readonly JobId[], Kept>();
const families = perState(() => new Map<JobId, Family>());

/** The run that a job is, or is an element of. `owner` counts only if the job has no record. */
export function memberOf(view: ClusterView, id: string, owner?: Owned): Member {
  const runId = view.jobs.get(id as JobId)?.links?.array || (id as JobId);
  const member = familyOf(view, runId, owner).members.get(runId);
  assert(member !== undefined, "a run belongs to its own family");
  return member;
}

export const lineageOf = (view: ClusterView, id: string): Lineage => memberOf(view, id).lineage;

/** Takes time proportional to the runs once, and again after each deletion. */
export function familyOf(view: ClusterView, id: JobId, owner?: Owned): Family {
  const kept = keptFor(view);
  const cached = kept.get(id) ?? families(view).get(id);
  if (cached?.catchUp()) return cached;
  const principal = principalOf(view, id) || (owner?.principal ?? "");
  const root = rootOf(view, id);
  const family = new Family(view, descendants(view, root, principal));
  // Most jobs stand alone, and only the elements of an array need the same family again.
  if (family.members.size === 1 && !view.jobs.get(id)?.links?.elements) return family;
  // The reruns of a job without an owner on record depend on whose they are.
  const known = family.members.size > 1 && principalOf(view, root) ? kept : families(view);
  for (const [one, { earlier }] of family.members) {
    if (earlier !== null || principalOf(view, one)) known.set(one, family);
  }
  return family;
}

/** The array of an element, or the job that a rerun repeats. Either may have been deleted. */
export function earlierRun(
  view: Pick<ClusterView, "jobs" | "expired">,
  id: JobId,
): JobId | undefined {
  const job = view.jobs.get(id);
  if (job === undefined) return view.expired(id)?.link?.earlier;
  return job.links?.array || job.links?.rerunOf || undefined;
}

/** The ids, and those of all runs before them, nearest first. */
export function* withEarlierRuns(view: ClusterView, runs: readonly string[]): Generator<JobId> {
  const ids = new Set(runs as readonly JobId[]);
  // A set's iterator also visits what is added meanwhile.
  for (const id of ids) {
    yield id;
    ids.add(earlierRun(view, id) ?? id);
  }
}

/** The stored job or element that a rerun repeats, for what the rerun inherits from it. */
export const repeatedJob = (view: ClusterView, rerunOf: string | undefined): Job | undefined =>
  rerunOf ? view.jobs.get(rerunOf as JobId) : undefined;

/** The families of earlier states, each of which has been notified of its new reruns. */
function keptFor(view: ClusterView): Map<JobId, Family> {
  const { newReruns, changeCount } = view;
  let kept = keptFamilies.get(newReruns);
  // Within one state, callers compare runs by identity.
  const mustDrop =
    isFull("cachedRuns", kept?.families.size ?? 0) && kept?.changeCount !== changeCount;
  if (kept === undefined || mustDrop) {
    kept = { families: new Map(), rerunCount: newReruns.length, changeCount };
    keptFamilies.set(newReruns, kept);
  }
  kept.changeCount = changeCount;
  for (; kept.rerunCount < newReruns.length; kept.rerunCount++) {
    const id = newReruns[kept.rerunCount] as JobId;
    const repeated = earlierRun(view, id) as JobId;
    const earlier = view.jobs.get(repeated)?.links?.array || repeated;
    const family = kept.families.get(earlier);
    if (family === undefined || principalOf(view, id) !== principalOf(view, earlier)) continue;
    if (earlier !== repeated) family.expect(repeated, earlier);
    family.expect(id, repeated);
    kept.families.set(id, family).set(repeated, family);
  }
  return kept.families;
}

const principalOf = (view: ClusterView, id: JobId): string =>
  (view.jobs.get(id) ?? view.expired(id))?.principal ?? "";

/** Another user's rerun replaces nothing, and an id that is used again is another job. */
function rootOf(view: ClusterView, id: JobId): JobId {
  const principal = principalOf(view, id);
  for (let [root, order] = [id, orderOf(view, id)]; ;) {
    const earlier = earlierRun(view, root);
    if (earlier === undefined) return root;
    const [owner, before] = [principalOf(view, earlier), orderOf(view, earlier)];
    if (before >= order || (owner !== "" && owner !== principal)) return root;
    [root, order] = [earlier, before];
  }
}

const orderOf = (view: ClusterView, id: JobId): number =>
  view.jobs.has(id) ? view.orderOf(id) : (view.expired(id)?.ordinal ?? -1);

/** The root and all of this user's runs that descend from it, in submission order. */
function descendants(view: ClusterView, root: JobId, principal: string): readonly Found[] {
  const found = [{ run: runOf(view, root), earlier: root }];
  // An array's iterator also visits what is added meanwhile.
  for (const { run } of found) {
    for (const id of view.rerunIds(run.id)) {
      const rerun = principalOf(view, id) === principal ? runOf(view, id) : undefined;
      if (rerun && rerun.order > run.order) found.push({ run: rerun, earlier: run.id });
    }
  }
  return found.sort((a, b) => a.run.order - b.run.order);
}
