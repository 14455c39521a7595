import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job, QueuedJob } from "../../state/cluster-state.ts";
import { isQueued } from "../../state/jobs/attempts/assigned-ahead.ts";
import { QUOTA } from "../../state/quotas/quota.ts";
import { byQueuePosition, isBefore } from "../../state/store/pending-queue.ts";
import { type Capacity, capacitiesOf, demandOf } from "../capacity.ts";
import { FairShare } from "../fair-share.ts";
import { closedTo, permanentObstacle } from "../feasibility.ts";
import type { Head } from "../jobs-in-order.ts";
import { firstKinds, Turns } from "../turns.ts";

type Forecast = {
  readonly index: Index;
  readonly jobs: QueuedJob[];
  readonly rest: Iterator<QueuedJob>;
};

/** Later jobs are listed in queue order. */
export const FORECAST_MAX = 256;
/** Each start compares all kinds of jobs, so the forecast is shorter if there are many. */
const COMPARISONS_MAX = 4_096;

/** Every read of a waiting job needs the forecast, which depends only on the state. */
const forecasts = new WeakMap<ClusterView, Forecast>();

/**
 * The jobs that start next, where quotas, shares or the turns of arrays can change the queue's
 * order. Otherwise it is empty. Only displays read it.
 *
 * Invariants: it uses the scheduler's own `FairShare` and `Turns`. It is exact if the jobs compete
 * for the same slots, end one by one in the order of their starts, and no other job arrives.
 *
 * Example: Ann and Bob have equal shares of two slots, and Ann's jobs hold both. A3, A4, B1 and B2
 * wait in that order. When a job ends, Ann still has her share, so the forecast is B1, A3, B2, A4.
 */
export const nextStarts = (view: ClusterView): readonly QueuedJob[] => startsUntil(view, null);

/** The 1-based position of a ready job in the order of starts. */
export function startPosition(view: ClusterView, jobId: JobId, now: UnixMillis): number {
  const next = startsUntil(view, jobId);
  const at = next.findIndex(({ id }) => id === jobId);
  if (at >= 0) return at + 1;
  const job = view.jobs.get(jobId);
  const passing = next.filter((other) => job !== undefined && isBefore(job, other));
  return view.countAhead(jobId, now) + passing.length + 1;
}

/** Computes only as much of the forecast as is needed to find this job. */
function startsUntil(view: ClusterView, jobId: JobId | null): readonly QueuedJob[] {
  if (view.records(QUOTA).size === 0 && view.elementCounts.pending === 0) return [];
  const index = view.appliedIndex;
  if (forecasts.get(view)?.index !== index) forecasts.delete(view);
  const { jobs, rest } = forecasts.getOrInsertComputed(view, () => ({
    index,
    jobs: [],
    rest: forecast(view).take(FORECAST_MAX),
  }));
  if (jobs.some(({ id }) => id === jobId)) return jobs;
  for (let next = rest.next(); !next.done; next = rest.next()) {
    jobs.push(next.value);
    if (next.value.id === jobId) break;
  }
  return jobs;
}

function* forecast(view: ClusterView): Generator<QueuedJob> {
  const kinds = firstKinds(view, view.appliedAt);
  // Shares and turns keep the order of jobs that count against the same limits.
  if (new Set(kinds.map(({ first }) => limitsKey(first))).size < 2) return;
  const capacities = capacitiesOf({ view });
  const heads: Head[] = kinds
    .filter(({ demand }) => capacities.some((one) => permanentObstacle(one, demand) === null))
    .map((kind) => ({ job: kind.first, demand: kind.demand, others: kind.others() }))
    .sort((a, b) => byQueuePosition(a.job, b.job));
  const shares = new FairShare(view, capacities, []);
  const turns = new Turns(view, view.appliedAt);
  const running = runningJobs(view, capacities);
  // Jobs wait, so those that run are all that fit, unless the cluster is paused.
  const slots = running.length || openSlots(capacities);
  let comparisons = 0;
  while (heads.length > 0 && comparisons < COMPARISONS_MAX) {
    const candidates = running.length < slots ? heads : [];
    comparisons += candidates.length;
    const head = nextHead(candidates, shares, turns);
    if (head === undefined) {
      const ended = running.shift();
      if (ended === undefined) return;
      releaseSlot(shares, ended, heads);
      continue;
    }
    shares.take(head.job);
    turns.serve(head.job);
    running.push(head.job);
    advance(heads, head);
    yield head.job;
  }
}

function releaseSlot(shares: FairShare, ended: Job, heads: readonly Head[]): void {
  shares.release(ended);
  if (heads.every(({ job }) => job.principal !== ended.principal)) shares.retire(ended.principal);
}

const limitsKey = ({ principal, spec, links }: Job): string =>
  `${principal} ${spec.project} ${links?.array ?? ""}`;

/** The jobs that hold a slot, oldest first. */
const runningJobs = (view: ClusterView, capacities: readonly Capacity[]): Job[] =>
  capacities
    .flatMap(({ node }) => view.liveAttempts(node.id))
    .filter((attempt) => !isQueued(attempt))
    .sort((a, b) => a.fence - b.fence)
    .flatMap(({ jobId }) => view.jobs.get(jobId) ?? [])
    .filter((job) => !demandOf(job).requirements.isOversubscribed);

const openSlots = (capacities: readonly Capacity[]): number =>
  capacities.reduce((sum, one) => sum + (closedTo(one) === null ? one.node.slots : 0), 0);

/** The two passes of a plan, for one free slot. */
function nextHead(heads: readonly Head[], shares: FairShare, turns: Turns): Head | undefined {
  const firstThat = (mayStart: (head: Head) => boolean): Head | undefined => {
    const first = heads.find(mayStart);
    return first && turns.choose(first, heads, mayStart);
  };
  return (
    firstThat(({ job }) => shares.mayHaveMore(job)) ??
    firstThat(({ job }) => shares.limitsReached(job).length === 0)
  );
}

/** Replaces a head with the next job of its kind, and keeps the heads in queue order. */
function advance(heads: Head[], head: Head): void {
  heads.splice(heads.indexOf(head), 1);
  const { done, value: job } = head.others.next();
  if (done === true) return;
  const at = heads.findLastIndex((other) => isBefore(other.job, job)) + 1;
  heads.splice(at, 0, { ...head, job });
}
