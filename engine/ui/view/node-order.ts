import type { Node } from "../../client/client.ts";
import { compareNaturally } from "../../model/node/compare-naturally.ts";
import { NODE_STATUSES, type NodeStatus, statusOf } from "../../model/node/node-status.ts";
import { formatCount } from "./format.ts";

export type Listed = {
  readonly id: string;
  readonly status: NodeStatus;
  readonly isServer: boolean;
};

/** Problems first, then servers, then by name with numbers in their order. */
export const byStatus = (a: Listed, b: Listed): number =>
  NODE_STATUSES.indexOf(a.status) - NODE_STATUSES.indexOf(b.status) ||
  Number(b.isServer) - Number(a.isServer) ||
  compareNaturally(a.id, b.id);

export const problemsFirst = (nodes: readonly Node[]): readonly Node[] =>
  nodes
    .map((node) => {
      const isServer = node.roles.includes("server");
      return { node, id: node.id, status: statusOf(node).status, isServer };
    })
    .sort(byStatus)
    .map(({ node }) => node);

/** `2 down, 1 draining, 197 ready` */
export function statusCounts(statuses: readonly NodeStatus[]): string {
  const groups = Map.groupBy(statuses, (status) => status);
  return NODE_STATUSES.filter((status) => groups.has(status))
    .map((status) => `${formatCount(groups.get(status)?.length ?? 0)} ${status}`)
    .join(", ");
}

const NAMED_MAX = 8;

/** `w1, w2, w10`, or the first few `and 12 more`. */
export function nodeNames(ids: readonly string[]): string {
  const more = ids.length > NAMED_MAX ? ` and ${formatCount(ids.length - NAMED_MAX)} more` : "";
  return ids.toSorted(compareNaturally).slice(0, NAMED_MAX).join(", ") + more;
}
