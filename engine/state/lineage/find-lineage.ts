import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { flowById } from "../flows/flow.ts";
import { perState } from "../per-state.ts";
import { firstFlowId } from "./flow-chain.ts";
import { Lineage, type Member } from "./lineage.ts";
import { type Run, runOf } from "./run.ts";

/**
 * All runs that rerun links connect. A full rerun of a flow is a run of its own, so each step gets
 * a new lineage in it, which replaces nothing in the earlier flow.
 */
export type Family = {
  /** Oldest first. */
  readonly lineages: readonly Lineage[];
  /** An element that has been rerun is listed too, as the run of its array. */
  readonly members: ReadonlyMap<JobId, Member>;
};

const families = perState(() => new Map<JobId, Family>());

/** The run that a job is, or is an element of. `owner` counts only if the job has no record. */
export function memberOf(view: ClusterView, id: string, owner?: Owned): Member {
  const runId = view.jobs.get(id as JobId)?.links?.array || (id as JobId);
  const member = familyOf(view, runId, owner).members.get(runId);
  assert(member !== undefined, "a run belongs to its own family");
  return member;
}

export const lineageOf = (view: ClusterView, id: string): Lineage => memberOf(view, id).lineage;

/** Takes time proportional to the runs, once for each state. */
export function familyOf(view: ClusterView, id: JobId, owner?: Owned): Family {
  const known = families(view);
  const cached = known.get(id);
  if (cached !== undefined) return cached;
  const principal = principalOf(view, id) || (owner?.principal ?? "");
  const family = collectFamily(view, descendants(view, rootOf(view, id), principal));
  // Most jobs stand alone, and only the elements of an array need the same family again.
  if (family.members.size === 1 && !view.jobs.get(id)?.links?.elements) return family;
  // The reruns of a job without an owner on record depend on whose they are.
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

const principalOf = (view: ClusterView, id: JobId): string =>
  (view.jobs.get(id) ?? view.expired(id))?.principal ?? "";

/** Another user's rerun replaces nothing, and an id that is used again is another job. */
function rootOf(view: ClusterView, id: JobId): JobId {
  const principal = principalOf(view, id);
  for (let [root, order] = [id, orderOf(view, id)]; ; ) {
    const earlier = earlierRun(view, root);
    if (earlier === undefined) return root;
    const [owner, before] = [principalOf(view, earlier), orderOf(view, earlier)];
    if (before >= order || (owner !== "" && owner !== principal)) return root;
    [root, order] = [earlier, before];
  }
}

const orderOf = (view: ClusterView, id: JobId): number =>
  view.jobs.has(id) ? view.orderOf(id) : (view.expired(id)?.ordinal ?? -1);

type Found = { readonly run: Run; readonly earlier: JobId };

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

function collectFamily(view: ClusterView, found: readonly Found[]): Family {
  const lineages: Lineage[] = [];
  const members = new Map<JobId, Member>();
  for (const { run, earlier: id } of found) {
    const earlier = members.get(id) ?? null;
    if (earlier !== null && run.job?.links?.array) {
      members.set(run.id, earlier);
      continue;
    }
    const firstFlow = run.flow && firstFlowId(view, run.flow);
    const isSameRun = earlier !== null && continues(view, { run, firstFlow }, earlier.lineage);
    const lineage = isSameRun ? earlier.lineage : new Lineage(view, firstFlow);
    if (!isSameRun) lineages.push(lineage);
    members.set(run.id, lineage.add(run, earlier));
  }
  return { lineages, members };
}

function continues(
  view: ClusterView,
  { run, firstFlow }: { readonly run: Run; readonly firstFlow: string },
  lineage: Lineage,
): boolean {
  if (firstFlow === "" || firstFlow === lineage.firstFlow) return true;
  // The records of the flows may no longer show it, but some elements need the others.
  return run.isPartial && flowById(view, run.flow)?.progress?.rerunOf !== "";
}
