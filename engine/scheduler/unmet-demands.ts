import { lacks } from "../model/jobs/constraints.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import type { Demand } from "../state/store/demand.ts";
import { type Capacity, capacitiesOf } from "./capacity.ts";
import { closedTo, type Obstacle, permanentObstacle } from "./feasibility.ts";
import { MissingUnits } from "./missing-units.ts";
import { reasonFor } from "./reason-for.ts";

/** What the closest node lacks; empty if a node could run the job once it is idle and open. */
export type UnmetDemand = (demand: Demand) => string;

/** The nodes as if all were up, idle and not drained. Valid until the state changes. */
export type IdleNodes = {
  readonly unmet: UnmetDemand;
  /** The records show whether each is lost or drained now. */
  readonly suitableFor: (demand: Demand) => readonly NodeRecord[];
};

export function idleNodes(
  view: ClusterView,
  includes: (node: NodeRecord) => boolean = () => true,
): IdleNodes {
  const nodes = openCapacities(view).filter((one) => includes(one.node));
  const units = new MissingUnits(view);
  const obstacleOn = (one: Capacity, demand: Demand) => idleObstacle(one, demand, units);
  const describe = (demand: Demand): string => {
    let closest = "";
    for (const one of intendedFirst(nodes, demand)) {
      const obstacle = obstacleOn(one, demand);
      if (obstacle === null) return "";
      if (obstacle.kind === "personal") continue;
      const words = `${one.node.id} ${reasonFor(obstacle)}`;
      if (closest === "" || obstacle.kind !== "lacks") closest = words;
    }
    return closest;
  };
  const findSuitable = (demand: Demand): readonly NodeRecord[] =>
    nodes
      .filter((one) => obstacleOn(one, demand) === null)
      .flatMap(({ node }) => view.nodes.get(node.id) ?? []);
  const known = new Map<string, string>();
  const suitable = new Map<string, readonly NodeRecord[]>();
  return {
    unmet: (demand) => known.getOrInsertComputed(demand.key, () => describe(demand)),
    suitableFor: (demand) => suitable.getOrInsertComputed(demand.key, () => findSuitable(demand)),
  };
}

/** Each schedule of an applied set needs them, and the state is the same for a whole batch. */
const lastOpen = new WeakMap<
  ClusterView,
  { readonly index: number; readonly all: readonly Capacity[] }
>();

function openCapacities(view: ClusterView): readonly Capacity[] {
  const last = lastOpen.get(view);
  if (last?.index === view.appliedIndex) return last.all;
  const all = capacitiesOf({ view })
    .map((one) => ({
      ...one,
      machines: null,
      node: { ...one.node, liveness: "alive", drain: null } as const,
    }))
    .filter((one) => closedTo(one) === null);
  lastOpen.set(view, { index: view.appliedIndex, all });
  return all;
}

/** Why a node could not run such a job even if it were idle; empty if it could, or may soon. */
export function unsuitedText(view: ClusterView, node: NodeRecord, demand: Demand): string {
  const [capacity] = capacitiesOf({ view }, [node]);
  const obstacle =
    capacity && idleObstacle({ ...capacity, machines: null }, demand, new MissingUnits(view));
  const isPassing = obstacle?.kind === "joining" || obstacle?.kind === "unregistered";
  return obstacle && !isPassing ? `${node.id} ${reasonFor(obstacle)}` : "";
}

/** Whether only a change to the nodes could let such a job start. A joining node may still suit it. */
export const isUnrunnable = (view: ClusterView, demand: Demand): boolean =>
  idleNodes(view, ({ seat }) => seat !== "leaving").suitableFor(demand).length === 0 &&
  capacitiesOf({ view }, view.commonNodes.values()).every(
    ({ node, awaitsExemptionEnd }) => node.registered && !awaitsExemptionEnd,
  );

function idleObstacle(one: Capacity, demand: Demand, units: MissingUnits): Obstacle | null {
  const obstacle = permanentObstacle(one, demand) ?? units.on(one.node, demand.requirements.claims);
  return obstacle?.kind === "units-held" ? null : obstacle;
}

/** A job with `here` is meant for the nodes that have its directory. */
function intendedFirst(nodes: readonly Capacity[], { requirements }: Demand): readonly Capacity[] {
  const directories = requirements.needs.filter(({ machine }) => machine !== undefined);
  if (directories.length === 0) return nodes;
  const missing = ({ node }: Capacity): number =>
    lacks(directories, node.labels, requirements.principal).length;
  return nodes.toSorted((a, b) => missing(a) - missing(b));
}
