import type { JobId, NodeId } from "../../model/ids.ts";
import type { Concurrency, JobSpec } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import { rejectJobIds } from "../../state/access/id-owners.ts";
import { elementId, indexesOf } from "../../state/arrays/element-id.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { rerunObstacle } from "../rerun-admission.ts";
import { replacingRuns } from "./job-inputs.ts";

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
  const reruns = replacingRuns(view, dependent, job.id);
  const source = runToRepeat(job, reruns.at(-1) ?? job);
  const spec = specOf(source.spec);
  if (!mayRecompute(spec) || (spec.artifacts.length === 0 && spec.result === "")) return [];
  if (rerunObstacle(view, source) !== null) return [];
  // Newest first.
  const runs = [job, ...reruns].map(({ id }) => id).reverse();
  return [...new Set(lostJobs.values())].flatMap((nodeId) => {
    const jobId = ownId(view, job, `${runs[0]} ${nodeId}`);
    if (view.jobs.has(jobId) || view.expired(jobId)) return [];
    const isLost = (jobIn: (run: JobId) => Job | undefined): boolean => {
      const newest = runs.map(jobIn).find((one) => one !== undefined);
      return newest !== undefined && lostJobs.get(newest.id) === nodeId;
    };
    // An element that a job depends on by itself is its own first run.
    const elementIn = (run: JobId, index: number): Job | undefined =>
      run === job.id && isElement(job) && job.links?.index === index
        ? job
        : view.element(run, index);
    const array = spec.array && {
      ...spec.array,
      only: indexesOf(spec.array).filter((index) => isLost((run) => elementIn(run, index))),
    };
    if (array === null ? !isLost((run) => view.jobs.get(run)) : array.only.length === 0) return [];
    // Its dependencies have finished, and its notifications were already sent.
    const after = spec.after.map((dependency) => ({ ...dependency, when: "any" as const }));
    const others = { after, array, concurrency: keyFor(view, job.id, spec) };
    return {
      jobId,
      rerunOf: source.id,
      principal: source.principal,
      spec: { ...spec, held: false, notify: [], ...others },
    };
  });
}

/** The first run of a single job would not produce the files of a rerun with changes. */
function runToRepeat(first: Job, newest: Job): Job {
  if (first === newest || specOf(first.spec).array !== null) return first;
  const work = ({ spec }: Job): Uint8Array =>
    encodeSpec({ ...specOf(spec), after: [], notify: [], held: false, concurrency: null });
  return Buffer.compare(work(first), work(newest)) === 0 ? first : newest;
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
