import { unreachable } from "../lib/assert.ts";
import type { JobId, NodeId, UnixMillis } from "../model/ids.ts";
import { freeParallel } from "../state/arrays/max-parallel.ts";
import type { ClusterView, Job, SpecRecord } from "../state/cluster-state.ts";
import { isQueued } from "../state/jobs/attempts/assigned-ahead.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { summarize } from "../state/log-command.ts";
import { QUOTA, quotaOf, quotaSubjectsOf } from "../state/quotas/quota.ts";
import type { Demand } from "../state/store/demand.ts";
import { blockedBy } from "./blocked-by.ts";
import { type Capacity, capacitiesOf, demandOf } from "./capacity.ts";
import {
  closedTo,
  hasLabel,
  type Missing,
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

/** Why a job is waiting: a summary, and the obstacle on each node. */
export type Waiting = {
  readonly words: string;
  /** How to grant the permission or label that it waits for, if no node has that. */
  readonly remedy?: string;
  /** Its 1-based position among runnable jobs; 0 if it is waiting for more than capacity. */
  readonly position: number;
  readonly nodes: readonly { readonly nodeId: NodeId; readonly reason: string }[];
};

type WhyInput = {
  readonly view: ClusterView;
  readonly now: UnixMillis;
  readonly suspects: ReadonlySet<NodeId>;
  readonly lowOnDisk: ReadonlySet<NodeId>;
};

type Cause = Pick<Waiting, "words" | "remedy">;

type Reasons = Omit<Waiting, "position"> & { readonly isForCapacity: boolean };

/** Explains many jobs at one point in time. Jobs with the same demand share their reasons. */
export class WhyWaiting {
  readonly #input: WhyInput;
  readonly #units: MissingUnits;
  readonly #heldBack: HeldBackJobs;
  readonly #reasons = new Map<string, Reasons>();
  readonly #inputs = new Map<SpecRecord, Map<string, string | null>>();
  #capacities: readonly Capacity[] | null = null;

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
    if (job.state !== "pending") return null;
    const kept =
      keptBy(view, job, now) ??
      keptByQuota(view, job) ??
      keptByArray(view, job) ??
      this.#keptByMachines(job);
    if (kept !== null) return { words: kept, position: 0, nodes: [] };
    const { isForCapacity, ...reasons } = this.#reasonsForJob(job);
    return { ...reasons, position: isForCapacity ? view.countAhead(jobId, now) + 1 : 0 };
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
    const known = this.#inputs.get(spec) ?? new Map<string, string | null>();
    this.#inputs.set(spec, known);
    if (!known.has(principal)) known.set(principal, inputObstacle(this.#input, job)?.words ?? null);
    return known.get(principal) ?? null;
  }

  #keptByMachines(job: Job): string | null {
    const array = job.links?.array ?? "";
    if (array === "") return null;
    this.#capacities ??= capacitiesOf({ ...this.#input, inFlight: [] });
    const slots = machineSlots(job, this.#capacities);
    if (this.#input.view.owners.runningElements(array) < slots) return null;
    return `its array uses all slots of its machines (${slots}); to run more at once, use -j N`;
  }

  #reasonsForJob(job: Job): Reasons {
    const demand = demandOf(job);
    const reasons = this.#reasonsFor(demand);
    const closed = this.#heldBack.closedNodes(job);
    if (closed.length === 0) return reasons;
    const suitable = (this.#capacities ?? [])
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
    this.#capacities ??= capacitiesOf({ ...this.#input, inFlight: [] });
    const reasons = reasonsFor(this.#capacities, demand, this.#units);
    this.#reasons.set(demand.key, reasons);
    return reasons;
  }
}

/** In the short form, the queue position is enough for a job that only waits for capacity. */
const wordsOf = ({ words, position }: Waiting): string =>
  position === 0 ? words : `${ordinal(position)} in the queue`;

const ENDINGS: Readonly<Record<string, string>> = { one: "st", two: "nd", few: "rd", other: "th" };
const ORDINALS = new Intl.PluralRules("en", { type: "ordinal" });

const ordinal = (position: number): string =>
  position === 1 ? "first" : `${position}${ENDINGS[ORDINALS.select(position)]}`;

/** What an assigned job waits for on its node, such as a slot or an image pull; else null. */
export function startProgress(view: ClusterView, { id, state }: Job): string | null {
  const attempt = state === "assigned" ? view.attemptsOf(id).at(-1) : undefined;
  if (attempt?.state !== "assigned") return attempt?.detail || null;
  if (attempt.isRecalled) return `waits for ${attempt.nodeId} to return it to the queue`;
  return isQueued(attempt) ? `waits for a slot on ${attempt.nodeId}` : null;
}

/** What prevents a job from starting regardless of capacity; null if nothing does. */
function keptBy(view: ClusterView, job: Job, now: UnixMillis): string | null {
  if (job.reason === "held") return "held until it is released";
  if (job.reason === "blocked") return blockedBy(view, job);
  const notBefore = job.run?.notBefore ?? null;
  return notBefore === null || notBefore <= now ? null : inBackoff(view, job, notBefore - now);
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
    obstacle:
      permanentObstacle(capacity, demand) ??
      units.on(capacity.node, demand.requirements.claims) ??
      obstacleFor(capacity, demand),
  }));
  const nodes = obstacles.map(({ capacity, obstacle }) => ({
    nodeId: capacity.node.id,
    reason: obstacle === null ? "has capacity" : reasonFor(obstacle),
  }));
  const open = obstacles.filter(({ capacity }) => closedTo(capacity) === null);
  const isForCapacity = open.some(({ obstacle }) => obstacle === null || obstacle.kind === "full");
  if (isForCapacity) return { isForCapacity, words: "waits for capacity", nodes };
  for (const kind of ["units-held", "too-few-units"]) {
    const found = open.find(({ obstacle }) => obstacle?.kind === kind)?.obstacle;
    if (found && "summary" in found) return { isForCapacity, words: found.summary, nodes };
  }
  const every = open.length === capacities.length ? "every node" : "every node that accepts jobs";
  const missing = open.map(({ obstacle }) => obstacle);
  const labels = (): Cause => labelsAwaited(capacities, demand.requirements.requires);
  const awaited = plainAwaited(open, demand) ?? wordsFor(missing, every, labels);
  return { isForCapacity, ...awaited, nodes };
}

/** Null unless every node with the required labels lacks only the permission for the plain driver. */
function plainAwaited(
  open: readonly { readonly capacity: Capacity; readonly obstacle: Obstacle | null }[],
  { requirements }: Demand,
): Cause | null {
  const named = open.filter(({ capacity }) =>
    requirements.requires.every((one) => hasLabel(capacity.node, one)),
  );
  if (named.length === 0 || named.some(({ obstacle }) => obstacle?.kind !== "no-driver"))
    return null;
  if (requirements.drivers.includes("plain")) {
    const remedy = "nl agent --allow plain";
    return { words: `waits for a node that allows jobs without a sandbox: ${remedy}`, remedy };
  }
  const isReserved =
    requirements.isRestricted && named.some(({ capacity }) => capacity.node.drivers.length > 0);
  return isReserved
    ? { words: "waits for a node with a sandbox: running without one needs the admin role" }
    : null;
}

/** The closest match: a node that is merely too small meets all other requirements. */
function wordsFor(
  obstacles: readonly (Obstacle | null)[],
  every: string,
  labels: () => Cause,
): Cause {
  if (obstacles.length === 0) return { words: "no node is accepting jobs" };
  if (obstacles.some((obstacle) => obstacle?.kind === "too-small"))
    return { words: `too large for ${every}` };
  for (const obstacle of obstacles) {
    if (obstacle?.kind === "unlabelled") return labels();
    if (obstacle?.kind !== "lacks") continue;
    const { what, remedy } = obstacle.need;
    return { words: `waits for a node that offers ${what}: ${remedy}`, remedy };
  }
  return { words: "waits for a node with the driver it needs" };
}

/** An unavailable node may have the labels. Otherwise list those no node has, alone or together. */
function labelsAwaited(capacities: readonly Capacity[], labels: readonly string[]): Cause {
  const isOn = (label: string) => (capacity: Capacity) => hasLabel(capacity.node, label);
  for (const capacity of capacities.filter((one) => labels.every((label) => isOn(label)(one)))) {
    const closed = closedTo(capacity);
    if (closed !== null)
      return { words: `waits for ${capacity.node.id}, which ${reasonFor(closed)}` };
  }
  const unknown = labels.filter((label) => !capacities.some(isOn(label)));
  const names = unknown.length === 0 ? labels : unknown;
  const words = `waits for a node with label ${names.join(" and ")}`;
  const isName = (label: string): boolean => label.startsWith(`${NAME_LABEL}=`);
  if (unknown.some(isName)) return { words, remedy: "check the node's name: nl node ls" };
  const flags = names
    .filter((label) => !isName(label))
    .map((label) => `--label ${label.includes("=") ? label : `${label}=true`}`);
  return { words, remedy: `nl agent ${flags.join(" ")}` };
}

export function reasonFor(obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case "unregistered":
      return "has not registered yet";
    case "not-a-worker":
      return "does not run jobs";
    case "lost":
      return "is lost";
    case "suspect":
      return "is not responding";
    case "low-disk":
      return "is low on disk space";
    case "joining":
      return "waits until every node of the first machine is running or removed";
    case "draining":
      return "is draining";
    case "no-driver":
      return obstacle.drivers.length === 0
        ? "has no sandbox, and does not allow this job to run without one"
        : `has none of the drivers ${obstacle.drivers.join(", ")}`;
    case "lacks":
      return `does not offer ${obstacle.need.what}`;
    case "unlabelled":
      return `lacks the label ${obstacle.label}`;
    case "too-small":
      return `is too small: it lacks ${amount(obstacle.missing)}`;
    case "full":
      return `is full: it lacks ${amount(obstacle.missing)}`;
    case "units-held":
    case "too-few-units":
      return obstacle.reason;
    case "reserved":
      return "is reserved for a job ahead in the queue";
    default:
      return unreachable(obstacle);
  }
}

const MIB = 1024 * 1024;

function amount(missing: Missing): string {
  switch (missing.what) {
    case "slots":
      return missing.count === 1 ? "a slot" : `${missing.count} slots`;
    case "cpu":
      return `${missing.cpuMillis / 1000} cpu`;
    case "memory":
      return `${Math.ceil(missing.memoryBytes / MIB)} MiB of memory`;
    default:
      return unreachable(missing);
  }
}

function inBackoff(view: ClusterView, job: Job, remainingMillis: number): string {
  const seconds = Math.ceil(remainingMillis / 1000);
  const detail =
    job.spec.relates || job.spec.hasUploads ? view.attemptsOf(job.id).at(-1)?.detail : "";
  const declined = `its node declined it${detail ? ` (${detail})` : ""}`;
  const why = job.run?.cause === "declined" ? declined : "its last attempt failed";
  return `${why}: retrying in ${seconds} s`;
}
