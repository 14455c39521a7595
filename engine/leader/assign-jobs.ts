import type { UnixMillis } from "../model/ids.ts";
import { PLAN_LIMITS, type Plan, type PlanInput, plan } from "../scheduler/plan.ts";
import type { Assignment } from "../state/command.ts";
import type { Fact } from "../state/fact.ts";
import { QUOTA } from "../state/quotas/quota.ts";
import type { Leadership } from "./leadership.ts";

const NOTHING: readonly Assignment[] = [];

/** Nodes that get no new jobs, or only as a last resort, for reasons that are not in the log. */
type Unfit = Pick<PlanInput, "suspects" | "unanswering" | "lowOnDisk">;

/** The longest timer delay. A later deadline sets the timer again. */
const DUE_MILLIS_MAX = 60_000;

/**
 * Runs the scheduler when its inputs change or a retry is due. At most one plan is in flight, and
 * all changes in the meantime trigger a single further plan.
 */
export class AssignJobs {
  readonly #leadership: Leadership;
  readonly #unfit: () => Unfit;
  #inFlight = NOTHING;
  #isPlanDue = false;
  #isDirty = false;
  #cancelDue: () => void = () => {};

  constructor(leadership: Leadership, unfit: () => Unfit) {
    this.#leadership = leadership;
    this.#unfit = unfit;
    this.planSoon();
  }

  onFacts(facts: readonly Fact[]): void {
    if (facts.some(concernsPlacement)) this.planSoon();
  }

  planSoon(): void {
    this.#isDirty = true;
    if (this.#isPlanDue || this.#inFlight.length > 0) return;
    this.#isPlanDue = true;
    this.#leadership.afterAnswers(() => this.#plan());
  }

  #plan(): void {
    this.#isPlanDue = false;
    if (!this.#isDirty) return;
    this.#isDirty = false;
    const made = plan({
      view: this.#leadership.options.replica.view,
      now: this.#now(),
      ...this.#unfit(),
      inFlight: NOTHING,
      policy: this.#leadership.options.placement ?? "least-loaded",
      limits: PLAN_LIMITS,
    });
    const { replica, onPlanned } = this.#leadership.options;
    if (replica.view.counts.pending > 0) onPlanned?.(made.assignments.length);
    this.#wakeAt(made.nextDueAt);
    if (made.assignments.length > 0) this.#propose(made);
  }

  #propose({ assignments }: Plan): void {
    this.#inFlight = assignments;
    this.#leadership.propose({ kind: "assign-attempts", assignments }, (proposed) => {
      this.#inFlight = NOTHING;
      if (this.#leadership.isOver) return;
      // A full plan may have left jobs unassigned. A rejected plan has left all of them.
      if (proposed.ok) this.planSoon();
      else this.#planAfter(this.#leadership.options.settings.planRetryMillis);
    });
  }

  #wakeAt(dueAt: UnixMillis | null): void {
    this.#cancelDue();
    this.#cancelDue = () => {};
    if (dueAt !== null) this.#planAfter(Math.max(1, dueAt - this.#now()));
  }

  #planAfter(millis: number): void {
    this.#cancelDue();
    const delay = Math.min(millis, DUE_MILLIS_MAX);
    this.#cancelDue = this.#leadership.after(delay, () => this.planSoon());
  }

  #now(): UnixMillis {
    return this.#leadership.options.replica.time();
  }
}

/** Whether a fact means new jobs, freed capacity, or a changed node or quota. */
function concernsPlacement(fact: Fact): boolean {
  switch (fact.kind) {
    case "job-changed":
      return fact.state !== "assigned" && fact.state !== "running";
    case "attempt-changed":
      return fact.state === "exited" || fact.state === "declined" || fact.state === "lost";
    case "node-changed":
    case "node-removed":
    case "stale-ignored":
      return true;
    case "record-changed":
      return fact.recordKind === QUOTA.name;
    case "job-removed":
    case "members-changed":
    case "join-token-changed":
    case "feature-level-raised":
      return false;
  }
}
