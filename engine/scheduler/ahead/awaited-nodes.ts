import type { NodeId } from "../../model/ids.ts";
import type { ScheduleOutline } from "../../state/schedule-queries.ts";
import { readDemand } from "../../state/store/demand.ts";
import type { Capacity } from "../capacity.ts";
import { closedTo, permanentObstacle } from "../feasibility.ts";

export type UpcomingRun = { readonly schedule: ScheduleOutline; readonly inMillis: number };

/**
 * The time until a run will wait for a node. A run cannot pass attempts that are assigned ahead, so
 * the node's queues must be empty by then. `runs` has the soonest first.
 *
 * Invariant: a run claims one node, so all others keep their full queues.
 *
 * Example: n1 and n2 each finish 40 jobs a second, and a run is due in 200 ms. n1 gets at most half
 * of the 8 jobs that it can finish by then, and n2 is not limited.
 */
export function awaitedNodes(
  runs: readonly UpcomingRun[],
  capacities: readonly Capacity[],
): ReadonlyMap<NodeId, number> {
  const awaited = new Map<NodeId, number>();
  for (const { schedule, inMillis } of runs) {
    const [first] = schedule.jobs;
    if (first === undefined) continue;
    const demand = readDemand(first.spec, schedule.principal);
    const suited = capacities.find(
      (one) => closedTo(one) === null && permanentObstacle(one, demand) === null,
    );
    if (suited !== undefined) awaited.getOrInsert(suited.node.id, inMillis);
  }
  return awaited;
}
