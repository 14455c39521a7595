import type { AttemptId, JobId, NodeId, UnixMillis } from "../model/ids.ts";
import type { Placement } from "../model/job-spec.ts";
import type { ClusterView, Job, NodeRecord, QueuedJob } from "../state/cluster-state.ts";
import type { Assignment } from "../state/command.ts";
import { grownMemoryOf } from "../state/jobs/attempts/grow-memory.ts";
import type { Demand } from "../state/store/demand.ts";
import type { UpcomingRun } from "./ahead/awaited-nodes.ts";
import { planAhead, type Turnover } from "./ahead/plan-ahead.ts";
import { QueuedAttempts } from "./ahead/queued-attempts.ts";
import { type Capacity, capacitiesOf, demandOf, take } from "./capacity.ts";
import { CountedUnits } from "./counted-units.ts";
import { type Avoidance, AvoidedNodes, type AvoidInput } from "./failures/avoided-nodes.ts";
import { FairShare } from "./fair-share.ts";
import { FreeCapacity } from "./free-capacity.ts";
import { HeldBackJobs } from "./inputs/held-back-jobs.ts";
import { type Head, JobsInOrder } from "./jobs-in-order.ts";
import { bestOf, commonScore } from "./ranking.ts";
import { Reservations } from "./reservation.ts";
import { ANY_SIZE, type Smallest, smallestOf } from "./smallest-demand.ts";
import { startOversubscribed } from "./start-oversubscribed.ts";
import { Turns } from "./turns.ts";

export type PlanInput = Pick<AvoidInput, "avoidances" | "retryWaitMillis"> & {
  readonly view: ClusterView;
  /** The cluster's time, which determines which backoffs have expired. */
  readonly now: UnixMillis;
  /** Nodes silent for so long that they get no new work. */
  readonly suspects: ReadonlySet<NodeId>;
  /** Nodes not responding to the leader right now. They get only jobs that fit nowhere else. */
  readonly unanswering: ReadonlySet<NodeId>;
  /** Nodes so low on disk space that they get no new work. */
  readonly lowOnDisk: ReadonlySet<NodeId>;
  /**
   * Assignments proposed but not yet applied. Their capacity is taken and their jobs are skipped.
   */
  readonly inFlight: readonly Assignment[];
  /** Jobs are assigned ahead only behind slots that are in it. Absent: behind none. */
  readonly turnover?: Turnover;
  /** The runs that are due within the window of `turnover`, soonest first. */
  readonly upcomingRuns?: () => readonly UpcomingRun[];
  /** False for a job whose inputs cannot be fetched now. It takes no slot and reserves no node. */
  readonly hasInputs?: (job: QueuedJob) => boolean;
  readonly policy: Placement;
  readonly limits: PlanLimits;
};

export type PlanLimits = {
  readonly assignmentsMax: number;
  /** How many jobs at the front of the queue may each reserve a node until they fit on it. */
  readonly keptMax: number;
};

export const PLAN_LIMITS: PlanLimits = { assignmentsMax: 256, keptMax: 64 };

export type Plan = {
  readonly assignments: readonly Assignment[];
  /** Queued attempts that their nodes are to decline. */
  readonly recalls: readonly AttemptId[];
  /** The failing nodes to which an assignment is a trial. */
  readonly trials: readonly Avoidance[];
  /** When to plan again though nothing has changed: a backoff ends, or a closed node may open. */
  readonly nextDueAt: UnixMillis | null;
};

export type Draft = {
  readonly input: PlanInput;
  readonly capacities: readonly Capacity[];
  readonly freeCapacity: FreeCapacity;
  readonly reservations: Reservations;
  readonly assignments: Assignment[];
  readonly placed: Map<JobId, QueuedJob>;
  readonly queued: QueuedAttempts;
  readonly inFlight: ReadonlySet<JobId>;
  readonly shares: FairShare;
  readonly units: CountedUnits;
  /** The kinds whose jobs with excluded nodes fit on none of the others. */
  readonly unplaceable: Set<Head["others"]>;
  readonly avoided: AvoidedNodes;
  readonly heldBack: HeldBackJobs;
  keptCount: number;
  passedCount: number;
  /** When the first exclusive reservation may end. */
  reviewAt: number;
};

/** How many waiting jobs a plan passes to reach similar jobs that can use the avoided nodes. */
const PASSED_MAX = 1_024;

/**
 * Decides which pending jobs start where, by priority, then submission, except for `Turns`. A job that
 * fits nowhere now reserves the node that is closest to fitting it, so that later, smaller jobs
 * cannot starve it (`Reservations`).
 *
 * A plan keeps no state: a reservation lasts for one plan, and the next plan derives it again.
 * Assignments that are still being committed count as taken, so no capacity is given out twice.
 * No running job is stopped.
 *
 * For example, two nodes have 8 GiB each, of which n1 has 5 free and n2 has 2. The queue has a job
 * of 6 GiB, and then many of 1 GiB. The large job reserves n1, so only two small jobs start there.
 * When the earlier jobs on n1 have ended, 6 GiB are therefore free for the large job.
 */
export function plan(input: PlanInput): Plan {
  const draft = fillSlots(input, () => smallestReady(input));
  const { assignments, avoided, reviewAt } = draft;
  const ahead = planAhead(input, draft);
  const dueAt = Math.min(input.view.nextDueAt(input.now) ?? Infinity, avoided.opensAt, reviewAt);
  return {
    assignments: [...assignments, ...ahead.assignments],
    recalls: ahead.recalls,
    trials: avoided.trials,
    nextDueAt: dueAt === Infinity ? null : (dueAt as UnixMillis),
  };
}

/** The other jobs whose reservations keep a job off nodes. Empty if a plan would start it. */
export function reservationsAgainst(input: PlanInput, jobId: JobId): ReadonlyMap<NodeId, Job> {
  const { capacities, placed } = fillSlots(input, () => ANY_SIZE);
  const found = new Map<NodeId, Job>();
  if (placed.has(jobId)) return found;
  for (const { node, reservedFor, memory } of capacities) {
    const jobs = [reservedFor, ...memory.members.map((member) => member.reservedFor)];
    const other = jobs.find((one) => one !== null && one.id !== jobId);
    if (other) found.set(node.id, other);
  }
  return found;
}

/**
 * A plan ends when this fits nowhere. Slot queues also depend on the capacity and the units that
 * later jobs set aside, so a plan that may change one visits those jobs too.
 */
function smallestReady({ view, now, turnover }: PlanInput): Smallest {
  if (view.slotQueues.hasQueued) return ANY_SIZE;
  const mayQueue = Boolean(turnover?.counts.size);
  return smallestOf(view.readyKinds(now), (one) => mayQueue && one.requirements.claims.length > 0);
}

function fillSlots(input: PlanInput, readSmallest: () => Smallest): Draft {
  const capacities = capacitiesOf(input, nodesInUse(input.view));
  const heldBack = new HeldBackJobs(input.view);
  const shares = new FairShare(input.view, capacities, input.inFlight);
  const draft: Draft = {
    input,
    capacities,
    freeCapacity: new FreeCapacity(capacities, readSmallest),
    reservations: new Reservations(input, shares.hasShares),
    shares,
    units: new CountedUnits(input.view, input.inFlight),
    avoided: new AvoidedNodes(input, capacities, heldBack),
    heldBack,
    unplaceable: new Set(),
    assignments: [],
    placed: new Map(),
    queued: new QueuedAttempts(input.view),
    inFlight: new Set(input.inFlight.map(({ jobId }) => jobId)),
    keptCount: 0,
    passedCount: 0,
    reviewAt: Infinity,
  };
  startOversubscribed(draft, (job, demand, nodes) => {
    const capacity = bestAmong(draft, { job, demand }, nodes);
    if (capacity === undefined) return false;
    take(capacity, demand);
    assign(draft, job, capacity);
    return true;
  });
  do fill(draft);
  while (shares.giveTheRest());
  return draft;
}

/** A personal worker costs a plan nothing while its owner has no unfinished job. */
const nodesInUse = ({ nodes, owners }: ClusterView): readonly NodeRecord[] =>
  [...nodes.values()].filter(({ owner }) => owner === undefined || owners.of(owner).live > 0);

/** Once nothing is left for one job, other jobs with the same demand are skipped. */
function fill(draft: Draft): void {
  if (isFull(draft)) return;
  const kinds = draft.input.view.readyKinds(draft.input.now);
  const jobs = new JobsInOrder(kinds, {
    isOpen: (demand, isScheduled) => isOpen(draft, demand, isScheduled),
    suit: (row) => draft.freeCapacity.suit(row),
    mayHaveMore: (job) => draft.shares.mayHaveMore(job),
  });
  const turns = new Turns(draft.input.view, draft.input.now);
  for (let head = jobs.next(); head !== undefined; head = jobs.next()) {
    if (!turns.isServed(head.job)) lendPosition(draft, turns, head.job);
    if (isFull(draft)) return;
    if (takeTurn(draft, turns, { head, position: head.job })) jobs.goOn(head);
    if (isFull(draft)) return;
  }
}

/** Settles the jobs of the same owner whose turn comes before that of the job at `position`. */
function lendPosition(draft: Draft, turns: Turns, position: QueuedJob): void {
  for (let head = turns.next(position); head && !isFull(draft); head = turns.next(position)) {
    if (isOpen(draft, head.demand, head.job.scheduled !== null))
      takeTurn(draft, turns, { head, position });
    if (turns.isServed(head.job)) turns.advance(head);
  }
}

/** Settles a job once. Only a slot or a reservation counts as its turn. */
function takeTurn(
  draft: Draft,
  turns: Turns,
  { head, position }: { readonly head: Head; readonly position: QueuedJob },
): boolean {
  if (turns.isServed(head.job)) return true;
  const { keptCount } = draft;
  const isSettled = settle(draft, head, position);
  if (draft.placed.has(head.job.id) || draft.keptCount > keptCount) turns.serve(head.job);
  return isSettled;
}

const isFull = ({ freeCapacity: capacities, assignments, input }: Draft): boolean =>
  capacities.isNone || assignments.length >= input.limits.assignmentsMax;

/** False when no job with this demand can be placed or reserve a node. */
function isOpen(draft: Draft, demand: Omit<Demand, "key">, isScheduled: boolean): boolean {
  if (demand.requirements.isOversubscribed) return false;
  if (draft.units.areExhaustedFor(demand.requirements)) return false;
  const openings = draft.freeCapacity.for(demand.requirements, isScheduled);
  return openings.mayFit(demand) || (mayKeep(draft) && openings.mayReserve(demand));
}

const mayKeep = ({ keptCount, input }: Draft): boolean => keptCount < input.limits.keptMax;

/**
 * Places the job or reserves a node, as if it stood where `position` does in the queue. False if
 * there is no node for it or for similar jobs.
 */
function settle(draft: Draft, { job, demand, others }: Head, position: QueuedJob): boolean {
  if (draft.inFlight.has(job.id) || draft.placed.has(job.id)) return true;
  if (draft.input.hasInputs?.(job) === false) return true;
  const isExcluded = draft.avoided.excluded(job).length > 0;
  if (isExcluded && draft.unplaceable.has(others)) return passExcluded(draft, job);
  draft.queued.reserveBefore(position, (earlier) => reserve(draft, earlier));
  if (!draft.shares.mayHaveMore(job)) return false;
  if (tryAssign(draft, job, demand) || keep(draft, job, demand)) return true;
  if (isExcluded) draft.unplaceable.add(others);
  // A similar job behind it may be exempt.
  return isExcluded || passRetry(draft, job);
}

/** Held-back jobs are passed without a limit, because a job behind them may be what frees the store. */
const passExcluded = (draft: Draft, job: QueuedJob): boolean =>
  draft.heldBack.closedNodes(job).length > 0 || countPass(draft);

/** A similar job behind a retry may use a node that the retry avoids, or be a trial there. */
const passRetry = (draft: Draft, job: QueuedJob): boolean =>
  Boolean(job.run?.failures) && countPass(draft) && closedNodes(draft, job).length > 0;

function countPass(draft: Draft): boolean {
  draft.passedCount += 1;
  return draft.passedCount <= PASSED_MAX;
}

const closedNodes = (draft: Draft, job: QueuedJob): readonly NodeId[] =>
  draft.avoided.closedNodes(job, { mayBeTrial: true });

/** Sets free capacity aside for a job that waits for a slot on a full node. */
function reserve(draft: Draft, job: QueuedJob): boolean {
  const demand = demandOf(job);
  const capacity = draft.shares.mayHaveMore(job) ? bestFor(draft, job, demand) : undefined;
  if (capacity === undefined) return false;
  draft.freeCapacity.take(capacity, demand);
  draft.shares.take(job);
  return true;
}

function tryAssign(draft: Draft, job: QueuedJob, demand: Demand): boolean {
  const capacity = bestFor(draft, job, demand);
  if (capacity === undefined) return false;
  draft.freeCapacity.take(capacity, demand);
  assign(draft, job, capacity);
  return true;
}

function assign(draft: Draft, job: QueuedJob, capacity: Capacity): void {
  draft.shares.take(job);
  draft.units.take(job, capacity.node);
  draft.avoided.onAssigned(job, capacity.node.id);
  draft.placed.set(job.id, job);
  draft.assignments.push({
    jobId: job.id,
    number: (job.run?.attempt ?? 0) + 1,
    nodeId: capacity.node.id,
    cause: job.run?.cause ?? "first",
    grownMemoryBytes: grownMemoryOf(job.spec),
  });
}

function bestFor(draft: Draft, job: QueuedJob, demand: Demand): Capacity | undefined {
  const { policy, unanswering } = draft.input;
  const openings = draft.freeCapacity.for(demand.requirements, job.scheduled !== null);
  if (!openings.mayFit(demand)) return undefined;
  const lastResorts = draft.avoided.lastResorts(job);
  const isLikeOthers =
    job.run === null &&
    unanswering.size === 0 &&
    lastResorts.length === 0 &&
    closedNodes(draft, job).length === 0 &&
    !draft.units.areClaimedBy(demand.requirements);
  const score = isLikeOthers ? commonScore(demand, policy) : null;
  if (score !== null) return openings.best(demand, score);
  return bestAmong(draft, { job, demand }, openings.fitting(demand));
}

function bestAmong(
  draft: Draft,
  { job, demand }: Pick<Head, "job" | "demand">,
  capacities: readonly Capacity[],
): Capacity | undefined {
  const { policy, unanswering } = draft.input;
  const lastResorts = draft.avoided.lastResorts(job);
  const fitting = draft.units.fitting(openTo(draft, job, capacities), demand.requirements);
  const answering = unlessAll(fitting, (id) => unanswering.has(id));
  const sound = unlessAll(answering, (id) => lastResorts.includes(id));
  const wanted = unlessAll(sound, (id) => id === job.run?.nodeId);
  return bestOf(wanted, { job, demand }, policy);
}

function openTo(
  draft: Draft,
  job: QueuedJob,
  capacities: readonly Capacity[],
): readonly Capacity[] {
  const closed = closedNodes(draft, job);
  return closed.length === 0
    ? capacities
    : capacities.filter(({ node }) => !closed.includes(node.id));
}

/** Drops the unwanted nodes, unless no other fits. */
function unlessAll(
  fitting: readonly Capacity[],
  isUnwanted: (nodeId: NodeId) => boolean,
): readonly Capacity[] {
  const wanted = fitting.filter(({ node }) => !isUnwanted(node.id));
  return wanted.length > 0 ? wanted : fitting;
}

/** Reserves the node that is closest to having enough capacity for the job. */
function keep(draft: Draft, job: QueuedJob, demand: Demand): boolean {
  const openings = draft.freeCapacity.for(demand.requirements, job.scheduled !== null);
  if (draft.units.awaitUnits(openings, demand) || !mayKeep(draft)) return false;
  const reservable = openTo(draft, job, openings.reservable(demand));
  const fitting = draft.units.fitting(reservable, demand.requirements);
  // Only a run may add its reservation to another.
  const unreserved =
    job.scheduled === null ? fitting : fitting.filter(({ reservedFor }) => reservedFor === null);
  const reservation = draft.reservations.choose(job, unreserved.length > 0 ? unreserved : fitting);
  if (reservation === undefined) return false;
  draft.units.setAside(reservation.capacity.node, demand.requirements);
  draft.freeCapacity.keep(reservation);
  draft.keptCount += 1;
  draft.reviewAt = Math.min(draft.reviewAt, reservation.reviewAt);
  return true;
}
