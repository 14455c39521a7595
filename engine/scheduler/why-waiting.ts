import type { JobId, NodeId, UnixMillis } from "../model/ids.ts";
import type { NodeChange } from "../model/node/node-change.ts";
import { pauseText } from "../model/notes/pause-text.ts";
import { freeParallel } from "../state/arrays/max-parallel.ts";
import { currentPause } from "../state/cluster/pause.ts";
import type { ClusterView, Job, SpecRecord } from "../state/cluster-state.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { summarize } from "../state/log-command.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import { QUOTA, quotaOf, quotaSubjectsOf } from "../state/quotas/quota.ts";
import type { Demand, NodeRequirements } from "../state/store/demand.ts";
import { blockedBy, named } from "./blocked-by.ts";
import { type Capacity, capacitiesOf, demandOf } from "./capacity.ts";
import {
  closestNode,
  missingSettings,
  type NodeGap,
  needsSettings,
  nodeGap,
  reopenCommand,
} from "./closest-node.ts";
import { AvoidedNodes, type AvoidInput } from "./failures/avoided-nodes.ts";
import {
  closedTo,
  isOutdated,
  NAME_LABEL,
  type Obstacle,
  obstacleFor,
  permanentObstacle,
} from "./feasibility.ts";
import { awaitedItems } from "./inputs/awaited-items.ts";
import { HeldBackJobs } from "./inputs/held-back-jobs.ts";
import { inputObstacle } from "./inputs/input-obstacle.ts";
import { machineSlots } from "./machine-slots.ts";
import { MissingUnits } from "./missing-units.ts";
import { startPosition } from "./order/next-starts.ts";
import { PLAN_LIMITS, reservationsAgainst } from "./plan.ts";
import { reasonFor } from "./reason-for.ts";
import { tenureCause } from "./tenure-obstacle.ts";
import { workerCause } from "./worker-cause.ts";

/** Why a job is waiting: a summary, and the obstacle on each node. */
export type Waiting = {
  readonly words: string;
  /** How to remove the obstacle, if time alone will not. `words` ends with it. */
  readonly remedy?: string;
  /** The remedy as fields, if it changes a node's settings. */
  readonly nodeChange?: NodeChange;
  /** Its 1-based position among runnable jobs; 0 if it is waiting for more than capacity. */
  readonly position: number;
  readonly nodes: readonly { readonly nodeId: NodeId; readonly reason: string }[];
};

type WhyInput = AvoidInput & {
  readonly suspects: ReadonlySet<NodeId>;
  readonly lowOnDisk: ReadonlySet<NodeId>;
};

type Cause = Pick<Waiting, "words" | "remedy" | "nodeChange">;

type Reasons = Omit<Waiting, "position"> & { readonly isForCapacity: boolean };

const HAS_CAPACITY = "has capacity";

/** Explains many jobs at one point in time. Jobs with the same demand share their reasons. */
export class WhyWaiting {
  readonly #input: WhyInput;
  readonly #units: MissingUnits;
  readonly #heldBack: HeldBackJobs;
  readonly #reasons = new Map<string, Reasons>();
  readonly #inputs = new Map<SpecRecord, Map<string, string | null>>();
  #knownCapacities: readonly Capacity[] | null = null;
  #avoided: AvoidedNodes | null = null;

  constructor(input: WhyInput) {
    this.#input = input;
    this.#units = new MissingUnits(input.view);
    this.#heldBack = new HeldBackJobs(input.view);
  }

  /** Null when the job is unknown or does not wait. */
  of(jobId: JobId): Waiting | null {
    const { view, now } = this.#input;
    const job = view.jobs.get(jobId);
    if (job === undefined) return null;
    const node =
      this.#awaitedInput(job) ?? awaitedItems(this.#input, job) ?? startProgress(view, job);
    if (node !== null) return { words: node, position: 0, nodes: [] };
    if (job.state !== "pending") return pausedArray(view, job, now);
    const kept =
      keptBy(view, job, now) ??
      keptByQuota(view, job) ??
      keptByArray(view, job) ??
      this.#keptByMachines(job);
    if (kept !== null) return { words: kept, position: 0, nodes: [] };
    const { isForCapacity, ...reasons } = this.#withAvoided(job, this.#reasonsForJob(job));
    return { ...reasons, position: isForCapacity ? startPosition(view, jobId, now) : 0 };
  }

  /** Also names the jobs that have reserved free capacity. That costs a plan, so lists omit it. */
  inDetail(jobId: JobId): Waiting | null {
    const waiting = this.of(jobId);
    if (!waiting?.nodes.some(({ reason }) => reason === HAS_CAPACITY)) return waiting;
    const rest = { unanswering: this.#input.suspects, inFlight: [], limits: PLAN_LIMITS };
    const others = reservationsAgainst({ ...this.#input, ...rest, policy: "least-loaded" }, jobId);
    const nodes = waiting.nodes.map(({ nodeId, reason }) => {
      const other = reason === HAS_CAPACITY ? others.get(nodeId) : undefined;
      return { nodeId, reason: other ? `is reserved for ${named(other)}` : reason };
    });
    return { ...waiting, nodes };
  }

  /** The short form of the reason; empty when the job is not waiting. */
  inWords(jobId: JobId): string {
    const waiting = this.of(jobId);
    return waiting === null ? "" : wordsOf(waiting);
  }

  /** The input that a job is waiting for. The elements of an array share the answer. */
  #awaitedInput(job: Job): string | null {
    const { spec, state, reason, principal } = job;
    const isReady = state === "pending" && reason !== "held" && reason !== "blocked";
    if (!isReady && state !== "assigned" && !this.#input.view.waits.forItems.has(job.id))
      return null;
    if (!spec.relates && !spec.hasUploads) return null;
    const known = this.#inputs.getOrInsertComputed(spec, () => new Map());
    return known.getOrInsertComputed(
      principal,
      () => inputObstacle(this.#input, job)?.words ?? null,
    );
  }

  #keptByMachines(job: Job): string | null {
    const array = job.links?.array ?? "";
    if (array === "") return null;
    const slots = machineSlots(job, this.#capacities);
    if (this.#input.view.owners.runningElements(array) < slots) return null;
    return `its array uses all slots of its machines (${slots}); to run more at once, use -j N`;
  }

  /** The part of a job's wait that does not count toward its `pending_timeout`. */
  retryWaitMillis(job: Job): number {
    return this.#avoidedNodes().retryWaitMillis(job);
  }

  get #capacities(): readonly Capacity[] {
    this.#knownCapacities ??= capacitiesOf(this.#input);
    return this.#knownCapacities;
  }

  #avoidedNodes(): AvoidedNodes {
    this.#avoided ??= new AvoidedNodes(this.#input, this.#capacities, this.#heldBack);
    return this.#avoided;
  }

  #withAvoided(job: Job, reasons: Reasons): Reasons {
    const { failing, tried } = this.#avoidedNodes().of(job);
    if (failing.length + tried.length === 0) return reasons;
    const nodes = reasons.nodes.map(({ nodeId, reason }) => {
      if (tried.includes(nodeId)) return { nodeId, reason: "has failed this job before" };
      const isFailing = failing.includes(nodeId);
      return { nodeId, reason: isFailing ? "fails such jobs, and gets only trials" : reason };
    });
    const why =
      failing.length > 0
        ? `such jobs keep failing on ${summarize(failing, String)}`
        : `it failed on ${summarize(tried, String)}`;
    return { ...reasons, words: `waits for another node: ${why}`, nodes };
  }

  #withUnable(job: Job, reasons: Reasons): Reasons {
    const unable = this.#avoidedNodes().unable(job);
    if (unable.size === 0) return reasons;
    const nodes = reasons.nodes.map((one) => ({
      ...one,
      reason: unable.get(one.nodeId) ?? one.reason,
    }));
    return { ...reasons, nodes };
  }

  #reasonsForJob(job: Job): Reasons {
    const demand = demandOf(job);
    const reasons = this.#withUnable(job, this.#reasonsFor(demand));
    const closed = this.#heldBack.closedNodes(job);
    if (closed.length === 0) return reasons;
    const suitable = this.#capacities
      .filter((capacity) => permanentObstacle(capacity, demand) === null)
      .map(({ node }) => node.id);
    const full = suitable.filter((id) => closed.includes(id));
    const files = `files that ${job.principal.replace(/^user\//, "")}'s unfinished jobs need`;
    const nodes = reasons.nodes.map(({ nodeId, reason }) => ({
      nodeId,
      reason: full.includes(nodeId) ? `is over its store-limit with ${files}` : reason,
    }));
    if (full.length === 0 || full.length < suitable.length) return { ...reasons, nodes };
    const remedy = "let those jobs finish, cancel them, or raise store-limit";
    const words = `${files} fill the store of ${summarize(full, String)}: ${remedy}`;
    return { isForCapacity: false, words, nodes };
  }

  #reasonsFor(demand: Demand): Reasons {
    const known = this.#reasons.get(demand.key);
    if (known !== undefined) return known;
    const usable = this.#capacities.filter(({ node }) => mayReceive(node, demand.requirements));
    const reasons = {
      ...reasonsFor(usable, demand, this.#units),
      ...foreignWorker(this.#input.view, demand),
    };
    this.#reasons.set(demand.key, reasons);
    return reasons;
  }
}

/** For a job that requires, by name, a personal worker that may not receive it. */
function foreignWorker(view: ClusterView, { requirements }: Demand): Partial<Reasons> {
  const named = requirements.requires.find((label) => label.startsWith(`${NAME_LABEL}=`));
  const node = view.nodes.get((named?.slice(NAME_LABEL.length + 1) ?? "") as NodeId);
  if (node?.owner === undefined || mayReceive(node, requirements)) return {};
  const jobs = `the jobs of ${node.owner.replace(/^user\//, "")} with here`;
  const role = requirements.isLesser ? " and the admin role" : "";
  const remedy = "require another node";
  return {
    words: `${node.id} is a personal worker, and runs only ${jobs}${role}: ${remedy}`,
    remedy,
  };
}

/** In the short form, the queue position is enough for a job that only waits for capacity. */
const wordsOf = ({ words, position }: Waiting): string =>
  position === 0 ? words : `${ordinal(position)} in the queue`;

const ENDINGS: Readonly<Record<string, string>> = { one: "st", two: "nd", few: "rd", other: "th" };
const ORDINALS = new Intl.PluralRules("en", { type: "ordinal" });

const ordinal = (position: number): string =>
  position === 1 ? "first" : `${position}${ENDINGS[ORDINALS.select(position)]}`;

/** What a job that has a node waits for, such as a slot, an image pull or its return; else null. */
export function startProgress(view: ClusterView, { id, state, run }: Job): string | null {
  const isLive = state === "assigned" || state === "running";
  const node = isLive && run?.nodeId ? view.nodes.get(run.nodeId) : undefined;
  if (node?.liveness === "lost")
    return `waits for ${node.id}, which is ${node.owner === undefined ? "lost" : "offline"}`;
  const attempt = state === "assigned" ? view.attemptsOf(id).at(-1) : undefined;
  if (attempt?.state !== "assigned") return attempt?.detail || null;
  if (attempt.isRecalled) return `waits for ${attempt.nodeId} to return it to the queue`;
  return isQueued(attempt) ? `waits for a slot on ${attempt.nodeId}` : attempt.detail || null;
}

/** What prevents a job from starting regardless of capacity; null if nothing does. */
function keptBy(view: ClusterView, job: Job, now: UnixMillis): string | null {
  if (job.reason === "held") return "held until it is released";
  if (job.reason === "blocked") return blockedBy(view, job);
  const paused = keptByPause(view, now);
  if (paused !== null) return paused;
  const notBefore = job.run?.notBefore ?? null;
  return notBefore === null || notBefore <= now ? null : inBackoff(view, job, notBefore - now);
}

function keptByPause(view: ClusterView, now: UnixMillis): string | null {
  const pause = currentPause(view);
  return pause === undefined ? null : `the cluster was ${pauseText(pause, now)}`;
}

/** An array is running as soon as it has elements, although they may all be waiting. */
function pausedArray(view: ClusterView, { state, links }: Job, now: UnixMillis): Waiting | null {
  const words = state === "running" && links?.elements ? keptByPause(view, now) : null;
  return words === null ? null : { words, position: 0, nodes: [] };
}

function keptByQuota(view: ClusterView, job: Job): string | null {
  for (const subject of quotaSubjectsOf(job)) {
    const limit = quotaOf(view.records(QUOTA), subject)?.running ?? 0;
    if (limit === 0 || view.owners.of(subject).running < limit) continue;
    return `${subject.replace(/^user\//, "")} has reached the quota of ${limit} running jobs`;
  }
  return null;
}

function keptByArray(view: ClusterView, job: Job): string | null {
  if (freeParallel(view, job) > 0) return null;
  return `its array has reached max_parallel (${specOf(job.spec).array?.maxParallel})`;
}

/** The obstacle to a demand on each node. */
function reasonsFor(capacities: readonly Capacity[], demand: Demand, units: MissingUnits): Reasons {
  const obstacles = capacities.map((capacity) => ({
    capacity,
    gap: nodeGap(capacity, demand),
    obstacle:
      permanentObstacle(capacity, demand) ??
      units.on(capacity.node, demand.requirements.claims) ??
      obstacleFor(capacity, demand),
  }));
  const nodes = obstacles.map(({ gap, obstacle }) => ({
    nodeId: gap.node.id,
    reason: obstacle === null ? HAS_CAPACITY : allReasons(obstacle, gap),
  }));
  const open = obstacles.filter(({ capacity }) => closedTo(capacity) === null);
  const isForCapacity = open.some(({ obstacle }) => obstacle === null || obstacle.kind === "full");
  if (isForCapacity) return { isForCapacity, words: "waits for capacity", nodes };
  for (const kind of ["units-held", "too-few-units"]) {
    const found = open.find(({ obstacle }) => obstacle?.kind === kind)?.obstacle;
    if (found && "summary" in found) return { isForCapacity, words: found.summary, nodes };
  }
  const gaps = obstacles.flatMap(({ gap, obstacle }) => (obstacle?.kind === "fallback" ? [] : gap));
  const [temporary] = open.flatMap(({ obstacle, gap }) =>
    obstacle?.kind === "temporary" && !gap.isTooSmall ? [tenureCause(obstacle)] : [],
  );
  const cause: Cause = temporary ?? causeFor(gaps, demand);
  const words = cause.remedy === undefined ? cause.words : `${cause.words}: ${cause.remedy}`;
  return { ...cause, isForCapacity, words, nodes };
}

/** The first obstacle, and every setting and label that the node also lacks. */
function allReasons(first: Obstacle, { needs, labels }: NodeGap): string {
  if (first.kind !== "lacks" && first.kind !== "unlabelled") return reasonFor(first);
  return [
    ...needs.map(({ what }) => `does not offer ${what}`),
    ...labels.map((label) => reasonFor({ kind: "unlabelled", label })),
  ].join("; ");
}

/** Why no node that accepts jobs can ever run this one. */
function causeFor(gaps: readonly NodeGap[], { requirements }: Demand): Cause {
  const closest = closestNode(gaps, requirements.requires);
  const workers = gaps.filter(({ node }) => node.roles.includes("worker"));
  const open = workers.filter(({ closed }) => closed === null);
  const isSelective = requirements.needs.length + requirements.requires.length > 0;
  if (closest === undefined || (open.length === 0 && !isSelective))
    return { words: "no node is accepting jobs" };
  if (open.length > 0 && workers.every(({ isTooSmall }) => isTooSmall))
    return { words: "too large for every node" };
  if (needsSettings(closest)) return missingSettings(closest, gaps, requirements);
  return remainingCause(closest, requirements);
}

/** For a node that has all required settings and labels. */
function remainingCause(closest: NodeGap, requirements: NodeRequirements): Cause {
  const { node, closed, isTooSmall, lacksDriver } = closest;
  if (isTooSmall) return { words: "too large for every node that meets its requirements" };
  if (isOutdated(node, requirements)) return workerCause(node, "outdated");
  const isSilent = closed?.kind === "lost" || closed?.kind === "suspect";
  if (node.owner !== undefined && isSilent) return workerCause(node, "offline");
  if (closed !== null) {
    const remedy = reopenCommand(closest);
    const words = `waits for ${node.id}, which ${reasonFor(closed)}`;
    return remedy === null ? { words } : { words, remedy };
  }
  const isReserved = requirements.isRestricted && node.drivers.includes("plain");
  return lacksDriver && isReserved && requirements.drivers.length === 0
    ? { words: "waits for a node with a sandbox: running without one needs the admin role" }
    : { words: "waits for a node with the driver it needs" };
}

function inBackoff(view: ClusterView, job: Job, remainingMillis: number): string {
  const seconds = Math.ceil(remainingMillis / 1000);
  const detail =
    job.spec.relates || job.spec.hasUploads ? view.attemptsOf(job.id).at(-1)?.detail : "";
  const declined = `its node declined it${detail ? ` (${detail})` : ""}`;
  const why = job.run?.cause === "declined" ? declined : "its last attempt failed";
  return `${why}: retrying in ${seconds} s`;
}
