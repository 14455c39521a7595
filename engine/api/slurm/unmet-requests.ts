import { type Capacity, capacitiesOf, demandOf } from "../../scheduler/capacity.ts";
import { closedTo, type Obstacle, permanentObstacle } from "../../scheduler/feasibility.ts";
import { MissingUnits } from "../../scheduler/missing-units.ts";
import { reasonFor } from "../../scheduler/why-waiting.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Demand } from "../../state/store/demand.ts";

/** Finds jobs that no node could run, even if it were idle, reachable and not draining. */
export class UnmetRequests {
  readonly #nodes: readonly Capacity[];
  readonly #units: MissingUnits;
  readonly #known = new Map<string, string>();

  constructor(view: ClusterView) {
    const all = capacitiesOf({ view, suspects: new Set(), lowOnDisk: new Set(), inFlight: [] });
    this.#nodes = all
      .map((one) => ({ ...one, node: { ...one.node, liveness: "alive", drain: null } as const }))
      .filter((one) => closedTo(one) === null);
    this.#units = new MissingUnits(view);
  }

  /** What the closest node lacks; empty if a node can run the job. */
  of(job: Job): string {
    const demand = demandOf(job);
    const words = this.#known.get(demand.key) ?? this.#describe(demand);
    this.#known.set(demand.key, words);
    return words;
  }

  #describe(demand: Demand): string {
    let closest = "";
    for (const capacity of this.#nodes) {
      const obstacle = this.#obstacleOn(capacity, demand);
      if (obstacle === null) return "";
      if (closest === "" || obstacle.kind !== "lacks") {
        closest = `${capacity.node.id} ${reasonFor(obstacle)}`;
      }
    }
    return closest;
  }

  #obstacleOn(capacity: Capacity, demand: Demand): Obstacle | null {
    const units = this.#units.on(capacity.node, demand.requirements.claims);
    return permanentObstacle(capacity, demand) ?? (units?.kind === "too-few-units" ? units : null);
  }
}
