import { MEMORY_BUDGET_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { CommandBody } from "../../state/command.ts";
import { DELETED_FLOW } from "../../state/flows/flow.ts";
import { unkeptJobs, unusedTest } from "../../state/lineage/deletable-jobs.ts";
import {
  BUDGET_SHARES,
  confirmedBytes,
  excessBytes,
  isConfirmed,
  type MemoryBudget,
  memoryBudget,
} from "../../state/memory/memory-budget.ts";
import { jobCost, RECORD_COSTS } from "../../state/store/record-costs.ts";
import type { Leadership } from "../leadership.ts";
import { evictionOrder } from "./eviction-order.ts";
import { JOBS_PER_ENTRY_MAX } from "./expiry-pass.ts";
import { wholeRun } from "./whole-run.ts";

/** Most clusters stay below this share of their budget, and so never need the record. */
const CONFIRMED_FROM = 0.25;

type Hooks = {
  /** Jobs that ended by this log index are old enough to delete. */
  readonly endedBy: () => Index;
  /** `mayStart` may have become true. */
  readonly onRelease: () => void;
};

/** Deletes finished jobs while the state is near its memory budget (ADR-0225). */
export class FreeMemory {
  readonly #leadership: Leadership;
  readonly #hooks: Hooks;
  #isActive = false;
  /** The last check found nothing to delete. */
  #isStuck = false;
  /** Unscheduled jobs can be deleted, now or once they are old enough. */
  #willFree = false;
  /** The present budget, if the state was seen to fit it; otherwise 0. */
  #fittedBytes = 0;

  constructor(leadership: Leadership, hooks: Hooks) {
    this.#leadership = leadership;
    this.#hooks = hooks;
  }

  /** Whether a submission that does not fit now may fit in a moment. */
  get isFreeing(): boolean {
    if (this.#isActive) return !this.#isStuck;
    const { view } = this.#leadership.options.replica;
    const budget = memoryBudget(view);
    return budget !== null && excessBytes(view, budget) <= 0;
  }

  /** Call it whenever the state has changed. A batch can fill a small budget within seconds. */
  consider(): void {
    if (this.#isActive || this.#nextStep() === null) return;
    this.#isActive = true;
    this.#isStuck = false;
    this.#leadership.soon(() => this.#act());
  }

  /**
   * An array is admitted into the memory of finished jobs, which may still be too new to delete.
   * Its elements wait only for a deletion that is certain to come.
   */
  mayStart({ links, scheduled }: Job): boolean {
    if (!this.#willFree || scheduled !== null || !links?.array) return true;
    const { view } = this.#leadership.options.replica;
    return view.storedBytes <= (memoryBudget(view)?.bytes ?? Infinity);
  }

  #nextStep(): { readonly kind: "confirm" | "delete"; readonly budget: MemoryBudget } | null {
    const { view } = this.#leadership.options.replica;
    const budget = memoryBudget(view);
    if (budget === null || view.featureLevel < MEMORY_BUDGET_LEVEL) return null;
    if (budget.bytes !== this.#fittedBytes) this.#fittedBytes = 0;
    const confirmed = confirmedBytes(view);
    if (mayRaise(view, budget, confirmed)) return { kind: "confirm", budget };
    const isAbove = excessBytes(view, budget) > 0;
    if (isConfirmed(view, budget)) return isAbove ? { kind: "delete", budget } : null;
    if (!isAbove) this.#fittedBytes = budget.bytes;
    const isNeeded = confirmed !== undefined || view.storedBytes > CONFIRMED_FROM * budget.bytes;
    return isNeeded && this.#fittedBytes === budget.bytes ? { kind: "confirm", budget } : null;
  }

  #act(): void {
    const { replica, settings } = this.#leadership.options;
    const step = this.#nextStep();
    const didWait = this.#willFree;
    this.#willFree = step?.kind === "delete" && hasUnusedJob(replica.view, step.budget);
    if (didWait) this.#hooks.onRelease();
    if (step === null) {
      this.#isActive = false;
      return;
    }
    const body: CommandBody | null =
      step.kind === "confirm"
        ? { kind: "confirm-budget", bytes: step.budget.bytes }
        : this.#deletion(step.budget);
    const again = (isSoon: boolean): void => {
      this.#isStuck = !isSoon;
      const millis = isSoon ? settings.collectAgainMillis : settings.collectMillis;
      this.#leadership.after(millis, () => this.#act());
    };
    // Tombstones that stored runs refer to cannot be evicted.
    const { expiredCount } = replica.view;
    const isProgress = (): boolean =>
      step.kind === "confirm" || replica.view.expiredCount !== expiredCount || hasJobs(body);
    if (body === null) again(false);
    else this.#leadership.propose(body, ({ ok }) => again(ok && isProgress()));
  }

  #deletion(budget: MemoryBudget): CommandBody | null {
    const { view } = this.#leadership.options.replica;
    const tombstonesMax = Math.floor(
      (BUDGET_SHARES.tombstones * budget.bytes) / RECORD_COSTS.tombstone,
    );
    const endedBy = this.#hooks.endedBy();
    const jobIds = endedBy === 0 ? [] : this.#choose(budget, endedBy);
    const deletedFlowsMax = fittingDeletedFlows(view, budget);
    const doRemainsFit =
      view.expiredCount <= tombstonesMax && view.records(DELETED_FLOW).size <= deletedFlowsMax;
    if (jobIds.length === 0 && doRemainsFit) return null;
    return { kind: "collect-jobs", jobIds, rule: "room", tombstonesMax, deletedFlowsMax };
  }

  /** Spares what a schedule keeps, and what unfinished work uses. */
  #choose(budget: MemoryBudget, endedBy: Index): readonly JobId[] {
    const { replica, settings } = this.#leadership.options;
    const { view } = replica;
    const bytes = excessBytes(view, budget);
    const groups = unkeptJobs({ view, now: replica.time(), settings });
    const isFree = unusedTest(view, budget, endedBy);
    const ids = new Set<JobId>();
    let freed = 0;
    for (const job of evictionOrder<Job>(view, { groups, sizeOf: () => 1, jobOf: (one) => one })) {
      if (ids.has(job.id) || !isFree(job)) continue;
      for (const one of wholeRun(view, job, JOBS_PER_ENTRY_MAX).filter(isFree)) {
        if (!ids.has(one.id)) freed += jobCost(one.spec.bytes.length);
        ids.add(one.id);
      }
      if (freed >= bytes || ids.size >= JOBS_PER_ENTRY_MAX) break;
    }
    return [...ids];
  }
}

/**
 * Only a state that has grown proves a larger budget. After a reboot, the budget is larger until all
 * servers of the machine have registered.
 */
const mayRaise = (view: ClusterView, budget: MemoryBudget, confirmed = Infinity): boolean =>
  budget.bytes > confirmed && view.storedBytes > BUDGET_SHARES.outgrown * confirmed;

/** How many of the newest fit into their share. If all do, those that are deleted next stay too. */
function fittingDeletedFlows(view: ClusterView, budget: MemoryBudget): number {
  let stepsLeft = (BUDGET_SHARES.deletedFlows * budget.bytes) / RECORD_COSTS.step;
  const newestFirst = [...view.records(DELETED_FLOW).values()].reverse();
  for (const [count, { jobs }] of newestFirst.entries()) {
    stepsLeft -= jobs.length;
    if (stepsLeft < 0) return count;
  }
  return LIMITS.deletedFlows;
}

const hasJobs = (body: CommandBody | null): boolean =>
  body?.kind === "collect-jobs" && body.jobIds.length > 0;

const hasUnusedJob = (view: ClusterView, budget: MemoryBudget): boolean =>
  view.finishedJobs.of(null).some(unusedTest(view, budget, Infinity));
