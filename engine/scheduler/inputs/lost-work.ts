import { leavesFiles } from "../../model/files/artifact-paths.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { Concurrency, JobSpec } from "../../model/job-spec.ts";
import { rejectJobIds } from "../../state/access/id-owners.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isUnsafeToRepeat } from "../../state/jobs/attempts/restart-rules.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Source } from "../../state/lineage/dependency-runs.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { rerunObstacle } from "../rerun-admission.ts";
import { jobSources } from "./job-inputs.ts";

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
  // Check each source once, however many wait for it: scanning a large array takes the leader 0.1 s.
  const sources = new Map(
    waiting
      .flatMap((job) => jobSources(view, job))
      .map((source) => [source.element?.id ?? source.runs.full.id, source]),
  );
  const work = [...sources.values()].flatMap((source) => lostOf(view, source, lostJobs));
  return [...new Map(work.map((one) => [one.jobId, one])).values()];
}

/** A job that may not start again after an interruption is not repeated for its files either. */
export function mayRecompute(spec: JobSpec): boolean {
  const { once, interactive, onLost, approve } = spec;
  if (isUnsafeToRepeat(spec, "")) return false;
  return !once && !interactive && approve === "" && onLost === "rerun";
}

function lostOf(
  view: ClusterView,
  source: Source,
  lostJobs: ReadonlyMap<JobId, NodeId>,
): readonly LostWork[] {
  const losses = lossesIn(view, source, lostJobs);
  // A rerun with changes has other files, so only a run with the same work is repeated in its place.
  const runs = new Set([...source.runs.jobs, ...losses.map(({ run }) => run)]);
  const work = new Map(losses.length === 0 ? [] : [...runs].map((run) => [run, workKey(run)]));
  const groups = Map.groupBy(losses, ({ run, nodeId }) => `${nodeId} ${work.get(run)}`);
  return [...groups.values()].flatMap((group) => {
    const { run, nodeId } = group[0] as Loss;
    const alike = [...runs].filter((one) => work.get(one) === work.get(run));
    const [first = run] = alike;
    // A newer run counts for more, so this one would undo the changes of a rerun in progress.
    const coming = lineageOf(view, run.id).unfinished.flatMap(({ job }) => job ?? []);
    if (coming.some((one) => isUnderWay(one) && workKey(one) !== work.get(run))) return [];
    if (!mayRepeat(view, first)) return [];
    const jobId = ownId(view, run, `${alike.at(-1)?.id} ${nodeId}`);
    if (view.jobs.has(jobId) || view.expired(jobId)) return [];
    const only = group.map(({ index }) => index).sort((a, b) => a - b);
    const spec = repeatedSpec(view, specOf(first.spec), { dependencies: source.after, only });
    return { jobId, rerunOf: first.id, principal: first.principal, spec };
  });
}

function mayRepeat(view: ClusterView, job: Job): boolean {
  const spec = specOf(job.spec);
  return leavesFiles(spec) && mayRecompute(spec) && rerunObstacle(view, job) === null;
}

/** Its dependencies have finished, and its notifications were already sent. */
const repeatedSpec = (
  view: ClusterView,
  spec: JobSpec,
  {
    dependencies,
    only,
  }: { readonly dependencies: Source["after"]; readonly only: readonly number[] },
): JobSpec => ({
  ...spec,
  held: false,
  notify: [],
  after: spec.after.map((one) => ({ ...one, when: "any" })),
  array: spec.array && { ...spec.array, only },
  concurrency: keyFor(view, dependencies, spec),
});

/** The losses among the jobs and elements that a dependent job would receive. */
function lossesIn(
  view: ClusterView,
  { element, runs }: Source,
  lostJobs: ReadonlyMap<JobId, NodeId>,
): readonly Loss[] {
  const elementAt = (index: number): Job | [] =>
    view.element((runs.completedRunWith(index) ?? runs.full).id, index) ?? [];
  const single = element ?? (runs.shape === null ? runs.job : undefined);
  return (single ? [single] : runs.indexes.flatMap(elementAt)).flatMap((job) => {
    const nodeId = lostJobs.get(job.id);
    const run = job.links?.array ? view.jobs.get(job.links.array) : job;
    return nodeId && run ? { run, nodeId, index: job.links?.index ?? 0 } : [];
  });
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
function keyFor(
  view: ClusterView,
  ids: Source["after"],
  { concurrency }: JobSpec,
): Concurrency | null {
  if (concurrency === null) return null;
  const { key } = concurrency;
  const holderId = view.keyHolder(key);
  const holder = holderId === null ? undefined : view.jobs.get(holderId);
  const after = holder === undefined ? [] : specOf(holder.spec).after;
  const waits = after.some(({ job }) => ids.some((one) => one.job === job));
  return waits ? null : { key, overlap: "queue" };
}
