import { type NlError, nlError } from "../../model/error-code.ts";
import type { ClusterView, NodeRole } from "../../state/cluster-state.ts";
import type { CommandBody, Rejection, SubmittedJob } from "../../state/command.ts";
import { budgetText, rejectionRemedy } from "../../state/memory/budget-text.ts";
import { BUDGET_SHARES, memoryBudget } from "../../state/memory/memory-budget.ts";
import { SECRET } from "../../state/secrets/secret.ts";
import { jobCost, RECORD_COSTS } from "../../state/store/record-costs.ts";

/** Keeps what users add within the memory budget, including what is proposed but not yet applied. */
export class MemoryAdmission {
  /** They have passed the check of what schedules keep, but may not be in the state yet. */
  readonly proposedSchedules = new Set<Extract<CommandBody, { kind: "put-schedule" }>>();
  readonly #isFreeing: () => boolean;
  #proposedBytes = 0;

  constructor(isFreeing = () => false) {
    this.#isFreeing = isFreeing;
  }

  /** Null if that much fits. */
  reject(view: ClusterView, bytes: number): Rejection | null {
    const budget = bytes > 0 ? memoryBudget(view) : null;
    if (budget === null || view.storedBytes + this.#proposedBytes + bytes <= budget.bytes)
      return null;
    const texts = { budget: budgetText(budget), remedy: rejectionRemedy(view, budget) };
    return { kind: "over-budget", ...texts, isTemporary: this.#isFreeing() };
  }

  /** Counts a proposal until the result is called. */
  reserve(bytes: number): () => void {
    this.#proposedBytes += bytes;
    return () => {
      this.#proposedBytes -= bytes;
    };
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
 * repeated flow, an edit that adds no work and the new value of a secret.
 */
export function addedBytesMax(view: ClusterView, body: CommandBody): number {
  switch (body.kind) {
    case "submit-jobs":
      // Looking up each id can wait until a batch does not fit.
      return sumOf(body.jobs, costOf);
    case "submit-flow":
      return sumOf(body.flow.jobs, (job) => addedByJob(view, job));
    case "put-schedule": {
      const before = view.upward.schedules(view).get(body.name)?.jobs ?? [];
      return Math.max(0, sumOf(body.order.jobs, costOf) - sumOf(before, costOf));
    }
    case "put-template":
      return body.definition.length;
    case "set-secret":
      return view.records(SECRET).has(body.name) ? 0 : body.sealed.length;
    default:
      return 0;
  }
}

export const addedByJob = (view: ClusterView, job: SubmittedJob): number =>
  view.jobs.has(job.jobId) || view.expired(job.jobId) !== undefined ? 0 : costOf(job);

const costOf = ({ spec }: { readonly spec: Uint8Array }): number => jobCost(spec.length);

const sumOf = <T>(items: readonly T[], bytesOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + bytesOf(item), 0);
