import { type NlError, nlError } from "../../model/error-code.ts";
import type { Index } from "../../model/ids.ts";
import { TEST_JOB_NAME } from "../../model/jobs/test-job.ts";
import { LIMITS } from "../../model/limits.ts";
import { arraySize } from "../../state/arrays/arrays.ts";
import type { ClusterView, NodeRole } from "../../state/cluster-state.ts";
import type { CommandBody, Rejection, SubmittedJob } from "../../state/command.ts";
import { retentionSettings } from "../../state/jobs/retention.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { hasField } from "../../state/jobs/spec-wire-fields.ts";
import { deletableBytes } from "../../state/lineage/deletable-jobs.ts";
import { awaitsOperator, budgetText, rejectionRemedy } from "../../state/memory/budget-text.ts";
import {
  BUDGET_SHARES,
  type MemoryBudget,
  memoryBudget,
} from "../../state/memory/memory-budget.ts";
import { SECRET } from "../../state/secrets/secret.ts";
import { jobCost, RECORD_COSTS } from "../../state/store/record-costs.ts";
import type { Caller } from "./caller.ts";

/** What a command adds to the state at once, and the elements that its arrays add later. */
export type Addition = { readonly bytes: number; readonly elements: number };

/** A sum of what can be deleted, which is continued only as far as a submission needs. */
type Deletable = { readonly index: Index; readonly rest: Iterator<number>; bytes: number };

export const NO_ADDITION: Addition = { bytes: 0, elements: 0 };

/** A secret can always be rotated to a sealed value of this size. */
const SMALL_SECRET_BYTES = 8 * 1024;
const TEST_JOB_BYTES_MAX = 1024;

/** Keeps what users add within the memory budget, including what is proposed but not yet applied. */
export class MemoryAdmission {
  /** They have passed the check of what schedules keep, but may not be in the state yet. */
  readonly proposedSchedules = new Set<Extract<CommandBody, { kind: "put-schedule" }>>();
  readonly #isFreeing: () => boolean;
  readonly #proposed = { ...NO_ADDITION };
  #deletable: Deletable | null = null;

  constructor(isFreeing = () => false) {
    this.#isFreeing = isFreeing;
  }

  /** Null if that much fits. */
  reject(view: ClusterView, addition: Addition): Rejection | null {
    const budget = addition.bytes > 0 ? memoryBudget(view) : null;
    if (budget === null) return null;
    const { bytes, elements } = plus(addition, this.#proposed);
    const freeBytes = budget.bytes - view.storedBytes - bytes;
    if (freeBytes < 0) {
      const texts = { budget: budgetText(budget), remedy: rejectionRemedy(view, budget) };
      return { kind: "over-budget", ...texts, isTemporary: this.#isFreeing() };
    }
    // An array keeps its elements until it ends, so all must fit. They may displace finished jobs.
    const count = view.tally.futureElements + elements;
    const missingBytes = Math.min(count, LIMITS.finishedJobs) * jobCost(0) - freeBytes;
    if (missingBytes <= 0 || this.#canDelete(view, budget, missingBytes)) return null;
    const { nodeId } = budget;
    return { kind: "elements-over-budget", count, budget: budgetText(budget), nodeId };
  }

  /** Counts a proposal until the result is called. */
  reserve({ bytes, elements }: Addition): () => void {
    this.#proposed.bytes += bytes;
    this.#proposed.elements += elements;
    return () => {
      this.#proposed.bytes -= bytes;
      this.#proposed.elements -= elements;
    };
  }

  #canDelete(view: ClusterView, budget: MemoryBudget, bytes: number): boolean {
    if (awaitsOperator(view, budget)) return false;
    const { appliedIndex: index, appliedAt: now } = view;
    const input = { view, now, settings: retentionSettings(LIMITS.jobsKeptMillis) };
    if (this.#deletable?.index !== index)
      this.#deletable = { index, rest: deletableBytes(input, budget), bytes: 0 };
    const sum = this.#deletable;
    while (sum.bytes < bytes) {
      const next = sum.rest.next();
      if (next.done === true) return false;
      sum.bytes += next.value;
    }
    return true;
  }
}

/** Only the other workers count, because more workers may be what empties a full queue. */
export function rejectWorker(
  view: ClusterView,
  joining: { readonly role: NodeRole; readonly storeId: string },
): NlError | null {
  const budget = joining.role === "worker" ? memoryBudget(view) : null;
  const count = view.commonNodes.size - view.servers.length;
  if (budget === null || (count + 1) * RECORD_COSTS.worker <= BUDGET_SHARES.workers * budget.bytes)
    return null;
  if (view.commonNodes.values().some(({ storeId }) => storeId === joining.storeId)) return null;
  return nlError(
    "refused",
    `the cluster has ${count} worker nodes, which is the limit for its ${budgetText(budget)}`,
    `remove lost workers, or give ${budget.nodeId} more memory (nl help limits)`,
  );
}

/**
 * The most that a command adds at a user's request. The runs of schedules count as nothing, and so do a
 * repeated flow, an edit that adds no work and a secret's new value that is small or no larger.
 */
export function additionMax(view: ClusterView, body: CommandBody): Addition {
  const only = (bytes: number): Addition => ({ bytes, elements: 0 });
  switch (body.kind) {
    case "submit-jobs":
      // Looking up each id can wait until a batch does not fit.
      return sumOf(body.jobs, costOf);
    case "submit-flow": {
      const jobs = sumOf(body.flow.jobs, (job) => addedByJob(view, job));
      const steps = only(2 * RECORD_COSTS.step * body.flow.jobs.length);
      return jobs.bytes === 0 ? NO_ADDITION : plus(jobs, steps);
    }
    case "put-schedule": {
      const before = view.upward.schedules(view).get(body.name)?.jobs ?? [];
      return only(Math.max(0, sumOf(body.order.jobs, costOf).bytes - sumOf(before, costOf).bytes));
    }
    case "record-upload-list":
      return only(body.archives.length * RECORD_COSTS.record);
    case "put-template":
      return only(body.definition.length);
    case "set-secret": {
      const before = view.records(SECRET).get(body.name)?.sealed.length;
      const freeBytes = before === undefined ? 0 : Math.max(before, SMALL_SECRET_BYTES);
      return only(Math.max(0, body.sealed.length - freeBytes));
    }
    default:
      return NO_ADDITION;
  }
}

/** An operator's test of a node needs no free budget, because her change may add memory. */
export function isNodeTest({ principal }: Caller, body: CommandBody): boolean {
  const isOperator = principal.kind === "user" && ["admin", "operator"].includes(principal.role);
  const job = body.kind === "submit-jobs" && body.jobs.length === 1 ? body.jobs[0] : undefined;
  if (!isOperator || job === undefined || job.spec.length > TEST_JOB_BYTES_MAX) return false;
  const spec = decodeSpec(job.spec);
  return spec.ok && spec.value.name === TEST_JOB_NAME && spec.value.array === null;
}

export const addedByJob = (view: ClusterView, job: SubmittedJob): Addition =>
  view.jobs.has(job.jobId) || view.expired(job.jobId) !== undefined ? NO_ADDITION : costOf(job);

export const plus = (a: Addition, b: Addition): Addition => ({
  bytes: a.bytes + b.bytes,
  elements: a.elements + b.elements,
});

function costOf({ spec }: { readonly spec: Uint8Array }): Addition {
  const decoded = hasField(spec, "array") ? decodeSpec(spec) : null;
  const array = decoded?.ok ? decoded.value.array : null;
  return { bytes: jobCost(spec.length), elements: array === null ? 0 : arraySize(array) };
}

const sumOf = <T>(items: readonly T[], additionOf: (item: T) => Addition): Addition =>
  items.reduce((sum, item) => plus(sum, additionOf(item)), NO_ADDITION);
