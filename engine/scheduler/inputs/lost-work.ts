import type { JobId, NodeId } from "../../model/ids.ts";
import type { Concurrency, JobSpec } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import { rejectJobIds } from "../../state/access/id-owners.ts";
import { elementId, indexesOf } from "../../state/arrays/element-id.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { rerunObstacle } from "../rerun-admission.ts";
import { mayReplace, replacingRuns } from "./replacing-runs.ts";

/** A job to submit on behalf of the user whose artifacts were lost. */
export type LostWork = {
  readonly jobId: JobId;
  readonly rerunOf: JobId;
  readonly principal: string;
  readonly spec: JobSpec;
};

type Losses = {
  readonly waiting: readonly Job[];
  /** The attempts whose files those jobs cannot get. */
  readonly lost: ReadonlySet<Attempt>;
};

/** A run of which files were lost on a node: for an array, those of the element `index`. */
type Loss = { readonly run: Job; readonly nodeId: NodeId; readonly index: number };

/**
 * The jobs to run again because others need their artifacts, which no reachable node has. For an
 * array, only the affected elements. New IDs are derived from job and node, so repeating the request
 * is idempotent. Reruns that would be rejected are omitted for now.
 */
export function lostWork(view: ClusterView, { waiting, lost }: Losses): readonly LostWork[] {
  if (lost.size === 0) return [];
  const lostJobs = new Map([...lost].map(({ jobId, nodeId }) => [jobId, nodeId]));
  // Check each job once, however many wait for it: scanning a large array takes the leader 0.1 s.
  // Steps are checked apart from other jobs, because fewer reruns count for them.
  const work = Map.groupBy(waiting, ({ links }) => Boolean(links?.flow))
    .values()
    .flatMap(
      (jobs) => new Map(jobs.flatMap((job) => dependencyJobs(view, job).map((one) => [one, job]))),
    )
    .flatMap(([job, dependent]) => lostOf(view, { job, dependent }, lostJobs));
  return [...new Map(work.map((one) => [one.jobId, one])).values()];
}

export const mayRecompute = ({ once, interactive, onLost, approve }: JobSpec): boolean =>
  !once && !interactive && approve === "" && onLost === "rerun";

function dependencyJobs(view: ClusterView, job: Job): readonly Job[] {
  return specOf(job.spec).after.flatMap(({ job: id }) => {
    const before = view.jobs.get(id as JobId);
    if (before === undefined) return replacingRuns(view, job, id as JobId);
    // A job does not receive the artifacts of another user's job.
    return mayAccess(job, before) ? [before] : [];
  });
}

function lostOf(
  view: ClusterView,
  { job, dependent }: { readonly job: Job; readonly dependent: Job },
  lostJobs: ReadonlyMap<JobId, NodeId>,
): readonly LostWork[] {
  const runs = [job, ...replacingRuns(view, dependent, job.id)];
  const losses = lossesIn(view, runs, lostJobs);
  if (losses.length === 0) return [];
  // A rerun with changes has other files, so only a run with the same work is repeated in its place.
  const work = new Map(runs.map((run) => [run, workKey(run)]));
  const isComing = (run: Job): boolean => isUnderWay(run) && mayReplace(dependent, run);
  const groups = Map.groupBy(losses, ({ run, nodeId }) => `${nodeId} ${work.get(run)}`);
  return [...groups.values()].flatMap((group) => {
    const { run, nodeId } = group[0] as Loss;
    const alike = runs.filter((one) => work.get(one) === work.get(run));
    const source = alike.includes(job) ? job : run;
    // A newer run counts for more, so this one would undo the changes of a rerun in progress.
    const coming = [job, run].flatMap(({ id }) => view.rerunsOf(id)).filter(isComing);
    if (coming.some((one) => workKey(one) !== work.get(run))) return [];
    if (!mayRepeat(view, source)) return [];
    const jobId = ownId(view, job, `${alike.at(-1)?.id} ${nodeId}`);
    if (view.jobs.has(jobId) || view.expired(jobId)) return [];
    const only = group.map(({ index }) => index).sort((a, b) => a - b);
    const spec = repeatedSpec(view, specOf(source.spec), { dependency: job.id, only });
    return { jobId, rerunOf: source.id, principal: source.principal, spec };
  });
}

function mayRepeat(view: ClusterView, job: Job): boolean {
  const spec = specOf(job.spec);
  const hasFiles = spec.artifacts.length > 0 || spec.result !== "";
  return hasFiles && mayRecompute(spec) && rerunObstacle(view, job) === null;
}

/** Its dependencies have finished, and its notifications were already sent. */
const repeatedSpec = (
  view: ClusterView,
  spec: JobSpec,
  { dependency, only }: { readonly dependency: JobId; readonly only: readonly number[] },
): JobSpec => ({
  ...spec,
  held: false,
  notify: [],
  after: spec.after.map((one) => ({ ...one, when: "any" })),
  array: spec.array && { ...spec.array, only },
  concurrency: keyFor(view, dependency, spec),
});

/** Only the newest completed run of a job or an element counts. `runs` is oldest first. */
function lossesIn(
  view: ClusterView,
  runs: readonly Job[],
  lostJobs: ReadonlyMap<JobId, NodeId>,
): readonly Loss[] {
  const newest = new Map<number, { readonly run: Job; readonly id: JobId }>();
  for (const run of runs) {
    for (const { id, state, links } of producersIn(view, run)) {
      if (state === "completed") newest.set(links?.index ?? 0, { run, id });
    }
  }
  return [...newest].flatMap(([index, { run, id }]) => {
    const nodeId = lostJobs.get(id);
    return nodeId === undefined ? [] : { run, nodeId, index };
  });
}

/** An element that a job depends on by itself is its own first run. */
function producersIn(view: ClusterView, run: Job): readonly Job[] {
  const { array } = specOf(run.spec);
  if (array === null || isElement(run)) return [run];
  return indexesOf(array).flatMap((index) => view.element(run.id, index) ?? []);
}

/** A run that is held or blocked may itself wait for the job that needs the files. */
const isUnderWay = (run: Job): boolean =>
  !isJobFinished(run) && run.reason !== "held" && run.reason !== "blocked";

/** Equal for runs that produce the same files. */
function workKey(job: Job): string {
  const spec = specOf(job.spec);
  const array = spec.array && { ...spec.array, only: [] };
  const ignored = { after: [], notify: [], held: false, concurrency: null };
  return encodeSpec({ ...spec, ...ignored, array }).toBase64();
}

/** The first id derived from `seed` that no other user has taken. */
function ownId(view: ClusterView, { principal }: Job, seed: string): JobId {
  for (let tries = 0; ; tries++) {
    const id = elementId(seed, tries);
    if (rejectJobIds(view, principal, [id]) === null) return id;
  }
}

/**
 * The rerun serves the waiting job: it may run while that job holds the key, and replaces no job.
 */
function keyFor(view: ClusterView, id: JobId, { concurrency }: JobSpec): Concurrency | null {
  if (concurrency === null) return null;
  const { key } = concurrency;
  const holderId = view.keyHolder(key);
  const holder = holderId === null ? undefined : view.jobs.get(holderId);
  const waits = holder !== undefined && specOf(holder.spec).after.some(({ job }) => job === id);
  return waits ? null : { key, overlap: "queue" };
}
