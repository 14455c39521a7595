import { hasLayout } from "../model/job-fields/item-values.ts";
import { hostNameOf } from "../model/node/node-labels.ts";
import type { Job } from "../state/cluster-state.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { type Capacity, demandOf } from "./capacity.ts";
import { permanentObstacle } from "./feasibility.ts";

/**
 * How many elements of this job's array may hold a slot, if it is a map with `here` and without
 * `max_parallel`; otherwise infinite. Such jobs have no enforced limits, so the nodes of one machine
 * offer them only the slots of the largest.
 */
export function machineSlots(job: Job, capacities: readonly Capacity[]): number {
  const { here, array, oversubscribe } = specOf(job.spec);
  const isMap = array !== null && (array.placeholders || hasLayout(array));
  if (here === "" || !isMap || array.maxParallel > 0 || oversubscribe)
    return Number.POSITIVE_INFINITY;
  const demand = demandOf(job);
  const nodes = capacities
    .filter((capacity) => permanentObstacle(capacity, demand) === null)
    .map(({ node }) => node);
  const machines = Map.groupBy(nodes, (node) => hostNameOf(node) || node);
  if (machines.size === nodes.length) return Number.POSITIVE_INFINITY;
  return [...machines.values()].reduce(
    (sum, sharing) => sum + Math.max(...sharing.map(({ slots }) => slots)),
    0,
  );
}
