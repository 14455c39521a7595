import type { ClusterView } from "../state/cluster-state.ts";
import type { Demand } from "../state/store/demand.ts";
import { capacitiesOf } from "./capacity.ts";
import { closedTo, permanentObstacle } from "./feasibility.ts";
import { MissingUnits } from "./missing-units.ts";
import { reasonFor } from "./why-waiting.ts";

/** What the closest node lacks; empty if a node could run the job once it is idle and open. */
export type UnmetDemand = (demand: Demand) => string;

export function unmetDemands(view: ClusterView): UnmetDemand {
  const nodes = capacitiesOf({ view, suspects: new Set(), lowOnDisk: new Set(), inFlight: [] })
    .map((one) => ({ ...one, node: { ...one.node, liveness: "alive", drain: null } as const }))
    .filter((one) => closedTo(one) === null);
  const units = new MissingUnits(view);
  const describe = (demand: Demand): string => {
    let closest = "";
    for (const one of nodes) {
      const obstacle =
        permanentObstacle(one, demand) ?? units.on(one.node, demand.requirements.claims);
      if (obstacle === null || obstacle.kind === "units-held") return "";
      const words = `${one.node.id} ${reasonFor(obstacle)}`;
      if (closest === "" || obstacle.kind !== "lacks") closest = words;
    }
    return closest;
  };
  const known = new Map<string, string>();
  return (demand) => {
    const words = known.get(demand.key) ?? describe(demand);
    known.set(demand.key, words);
    return words;
  };
}
