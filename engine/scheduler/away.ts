import { firstLack, HOST_LABEL } from "../model/jobs/constraints.ts";
import type { Impairments } from "../model/node/losses.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { type AwayNode, awayAmong } from "../state/nodes/away.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import type { Demand } from "../state/store/demand.ts";
import { hasLabel, NAME_LABEL } from "./feasibility.ts";
import type { IdleNodes } from "./unmet-demands.ts";

type Presence = Pick<Impairments, "down" | "lowOnDisk"> & { readonly idle: IdleNodes };

/** `awayAmong` for the nodes that suit a job which has not started. Empty if none does. */
export function awayNodes(presence: Presence, demand: Demand): readonly AwayNode[] | null {
  const { idle, down, lowOnDisk = new Set() } = presence;
  const full = demand.requirements.runsOnLowDisk ? {} : { lowOnDisk };
  return awayAmong(idle.suitableFor(demand), { to: "start", down, ...full });
}

/**
 * Whether the job names a machine or node that the cluster does not have, as after a removal or a
 * change of the host name. A job with `here` and a label may be meant for a pool on shared storage.
 */
export function namesMissingNode(view: ClusterView, { requirements }: Demand): boolean {
  const { needs, requires, principal } = requirements;
  const names = requires.filter((label) => NAMING.some((name) => label.startsWith(`${name}=`)));
  const namesMachine = names.length === requires.length && needs.some(({ machine }) => machine);
  const here = namesMachine ? needs.filter(({ field }) => field === "here") : [];
  const isNamed = (node: NodeRecord): boolean =>
    mayReceive(node, requirements) &&
    names.every((label) => hasLabel(node, label)) &&
    firstLack(here, node.labels, principal) === null;
  return names.length + here.length > 0 && !view.nodes.values().some(isNamed);
}

const NAMING = [NAME_LABEL, HOST_LABEL];
