import type { QueuedJob } from "../state/cluster-state.ts";
import type { Demand } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import { hasOversubscribedSlot } from "./feasibility.ts";
import { JobsInOrder } from "./jobs-in-order.ts";
import type { Draft } from "./plan.ts";

/** Assigns the job to the best of these nodes. False if it may use none of them. */
type Assign = (job: QueuedJob, demand: Demand, nodes: readonly Capacity[]) => boolean;

/**
 * Starts the jobs with `oversubscribe`, before any other. They take no capacity, so neither their
 * position in the queue nor a reservation or a fair share holds them back. Quotas and `max_parallel` do.
 */
export function startOversubscribed(draft: Draft, assign: Assign): void {
  const { input, assignments, shares, freeCapacity } = draft;
  const jobs = new JobsInOrder(input.view.readyKinds(input.now, "oversubscribed"));
  for (let head = jobs.next(); head !== undefined; head = jobs.next()) {
    if (assignments.length >= input.limits.assignmentsMax) return;
    const { job, demand } = head;
    // Whatever ends a turn here also applies to the other jobs of its kind.
    if (shares.limitsReached(job).length > 0) continue;
    const suitable = freeCapacity.for(demand.requirements, true).holding(demand);
    const nodes = suitable.filter(hasOversubscribedSlot);
    if (nodes.length === 0) continue;
    const isReady = !draft.inFlight.has(job.id) && input.hasInputs?.(job) !== false;
    // Only a retry avoids nodes that the next job may use.
    if (!isReady || assign(job, demand, nodes) || job.run !== null) jobs.goOn(head);
  }
}
