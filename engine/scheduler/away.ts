import { firstLack, HOST_LABEL } from "../model/constraints.ts";
import type { Impairments } from "../model/node/losses.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import type { Demand } from "../state/store/demand.ts";
import { hasLabel, NAME_LABEL } from "./feasibility.ts";
import type { IdleNodes } from "./unmet-demands.ts";

/** Why a node starts no job. A busy node is not away, because it needs only time. */
export type AwayCause = "offline" | "drained" | "low on disk space";

export type AwayNode = { readonly node: NodeRecord; readonly cause: AwayCause };

/** `down` and `lowOnDisk` are what only the leader knows. The state has the lost and drained nodes. */
export type Presence = Pick<Impairments, "down" | "lowOnDisk"> & { readonly idle: IdleNodes };

/**
 * Whether any node could start a job now. Absences, stranded runs and the list of schedules that
 * cannot run all decide by this, so that a new cause cannot be missing from one of them.
 *
 * Null if a node could. Otherwise the nodes that suit the job, which is empty if none does.
 */
export function awayNodes(presence: Presence, demand: Demand): readonly AwayNode[] | null {
  const away: AwayNode[] = [];
  for (const node of presence.idle.suitableFor(demand)) {
    const cause = causeOf(node, presence, demand);
    if (cause === null) return null;
    away.push({ node, cause });
  }
  return away;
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

function causeOf(node: NodeRecord, presence: Presence, demand: Demand): AwayCause | null {
  if (node.drain !== null) return "drained";
  if (node.liveness === "lost" || presence.down.has(node.id)) return "offline";
  const isFull = presence.lowOnDisk?.has(node.id) && !demand.requirements.runsOnLowDisk;
  return isFull ? "low on disk space" : null;
}
