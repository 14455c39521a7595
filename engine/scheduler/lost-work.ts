import type { JobId, NodeId, UnixMillis } from "../lib/ids.ts";
import type { Concurrency, JobSpec } from "../lib/job-spec.ts";
import { mayAccess } from "../security/ownership.ts";
import type { Attempt, ClusterView, Job } from "../state/cluster-state.ts";
import { elementId, indexesOf } from "../state/element-id.ts";
import { refuseJobIds } from "../state/id-owners.ts";
import { specOf } from "../state/spec-of.ts";
import { whyNotAgain } from "./why-not-again.ts";

/** A job to submit in the name of whose work was lost. */
export type LostWork = {
  readonly jobId: JobId;
  readonly rerunOf: JobId;
  readonly principal: string;
  readonly spec: JobSpec;
};

type Silence = {
  /** Nodes that nothing can be read from now. */
  readonly silent: ReadonlySet<NodeId>;
  /** Who was assigned later may still find a copy. */
  readonly assignedBefore: UnixMillis;
};

/**
 * What has to run again because others wait for what it left on a node that is silent, and no other node
 * has. Of an array only that part. Its ids follow from job and node: whoever asks again means the same. What
 * would be refused is left out for as long as it would.
 */
export function lostWork(view: ClusterView, silence: Silence): readonly LostWork[] {
  // Each once, however many wait for it: a look at a large array takes the leader 0.1 s.
  const awaited = new Map<JobId, Job>();
  for (const nodeId of silence.silent.size === 0 ? [] : view.nodes.keys()) {
    for (const attempt of view.liveAttempts(nodeId)) {
      for (const job of awaitedBy(view, attempt, silence)) awaited.set(job.id, job);
    }
  }
  return [...awaited.values()].flatMap((job) => lostOf(view, job, silence.silent));
}

function awaitedBy(
  view: ClusterView,
  attempt: Attempt,
  { assignedBefore }: Silence,
): readonly Job[] {
  const job = view.jobs.get(attempt.jobId);
  const waits = attempt.state === "assigned" && attempt.assignedAt <= assignedBefore;
  if (job === undefined || !waits) return [];
  return specOf(job.spec).after.flatMap(({ job: id }) => {
    const before = view.jobs.get(id as JobId);
    // What somebody else's job has left is not brought to it.
    return before !== undefined && mayAccess(job, before) ? [before] : [];
  });
}

function lostOf(view: ClusterView, job: Job, silent: ReadonlySet<NodeId>): readonly LostWork[] {
  const spec = specOf(job.spec);
  const mayRunAgain = !spec.once && !spec.interactive && spec.onLost === "rerun";
  if (!mayRunAgain || (spec.artifacts.length === 0 && spec.result === "")) return [];
  if (whyNotAgain(view, job) !== null) return [];
  const runs = runsOf(view, job);
  return [...silent].flatMap((nodeId) => {
    const jobId = ownId(view, job, `${runs[0]} ${nodeId}`);
    if (view.jobs.has(jobId) || view.expired(jobId)) return [];
    const isLost = (jobIn: (run: JobId) => Job | undefined): boolean =>
      lastNode(runs.map(jobIn)) === nodeId;
    const array = spec.array && {
      ...spec.array,
      only: indexesOf(spec.array).filter((index) => isLost((run) => view.element(run, index))),
    };
    if (array === null ? !isLost((run) => view.jobs.get(run)) : array.only.length === 0) return [];
    // What it waited for is over, and who is told of its end was told.
    const after = spec.after.map((dependency) => ({ ...dependency, when: "any" as const }));
    const others = { after, array, concurrency: keyFor(view, job.id, spec) };
    return {
      ...{ jobId, rerunOf: job.id, principal: job.principal },
      spec: { ...spec, held: false, notify: [], ...others },
    };
  });
}

/** The first id derived from `seed` that no other user has taken. */
function ownId(view: ClusterView, { principal }: Job, seed: string): JobId {
  for (let tries = 0; ; tries++) {
    const id = elementId(seed, tries);
    if (refuseJobIds(view, principal, [id]) === null) return id;
  }
}

/** What was made again takes the place of what was there before (`bring-goods.ts`). Newest first. */
export const runsOf = (view: ClusterView, { id, principal }: Job): readonly JobId[] => [
  ...view
    .rerunsOf(id)
    .filter((again) => mayAccess({ principal }, again) && again.state === "completed")
    .map((again) => again.id)
    .reverse(),
  id,
];

/** Of the first of them that is there. */
export const lastNode = (runs: readonly (Job | undefined)[]): NodeId | null =>
  runs.find((job) => job !== undefined)?.run?.nodeId ?? null;

/** It runs for the job that waits for it: beside that one when it has the key, and in nobody's place. */
function keyFor(view: ClusterView, id: JobId, { concurrency }: JobSpec): Concurrency | null {
  if (concurrency === null) return null;
  const { key } = concurrency;
  const holderId = view.keyHolder(key);
  const holder = holderId === null ? undefined : view.jobs.get(holderId);
  const waits = holder !== undefined && specOf(holder.spec).after.some(({ job }) => job === id);
  return waits ? null : { key, overlap: "queue" };
}
