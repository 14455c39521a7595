import { hostOf } from "../../lib/network/host-of.ts";
import type { NodeLabels } from "../jobs/constraints.ts";
import { machineId } from "./machine-id.ts";

/** The fields of a node that show which machine it is on. */
export type PlacedNode = {
  readonly labels: NodeLabels;
  readonly roles: readonly string[];
  readonly rpcAddress: string;
};

/** With fewer machines, no choice of voters survives the loss of each. */
export const SPREAD_MACHINES_MIN = 3;

/**
 * Groups the nodes that are lost together (ADR-0123). Two nodes share a machine if their machine ids
 * are equal, or if both are servers with the same host in their address.
 *
 * Invariants: each node is in exactly one group. Groups and their nodes keep the order of `nodes`.
 * An unknown id or host matches nothing. A worker never joins two groups, so the servers are grouped
 * alike with and without the workers. Apply calls this function, so a change needs a feature level.
 *
 * Example: the servers n1 and n2 at 10.0.0.1, and the worker w, have the id A. The machine reboots,
 * and n1 registers first, with the id B. The host still links n1 to n2, and the id links n2 to w.
 */
export function groupByMachine<Node extends PlacedNode>(
  nodes: Iterable<Node>,
): readonly (readonly Node[])[] {
  const keyed = [...nodes].map((node, position) => ({ node, ...keysOf(node, position) }));
  const mergedInto = new Map<string, string>();
  const resolve = (key: string): string => {
    const next = mergedInto.get(key);
    return next === undefined ? key : resolve(next);
  };
  for (const { id, host } of keyed) {
    if (host !== null && resolve(id) !== resolve(host)) mergedInto.set(resolve(id), resolve(host));
  }
  const groups = Map.groupBy(keyed, ({ id }) => resolve(id));
  return [...groups.values()].map((group) => group.map(({ node }) => node));
}

/** A worker's address proves nothing: nobody connects to it, so it is often on loopback. */
function keysOf(node: PlacedNode, position: number): { id: string; host: string | null } {
  const id = machineId(node);
  const host = node.roles.includes("server") ? hostOf(node.rpcAddress) : "";
  return {
    id: id === "" ? `node ${position}` : `id ${id}`,
    host: host === "" ? null : `host ${host}`,
  };
}
