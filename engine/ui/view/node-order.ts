import type { Node } from "../../client/client.ts";
import { compareNaturally } from "../../model/node/compare-naturally.ts";
import { formatCount } from "./format.ts";

/** In list order. A node that was drained before it disappeared is retired, and no problem. */
const CONDITIONS = [
  "down",
  "suspect",
  "disk full",
  "draining",
  "drained",
  "ready",
  "retired",
] as const;

export type Condition = (typeof CONDITIONS)[number];

export type Listed = {
  readonly id: string;
  readonly condition: Condition;
  readonly isServer: boolean;
};

export function nodeCondition({ liveness, eligibility, lowDisk, roles }: Node): Condition {
  if (liveness === "lost") {
    return eligibility === "drained" && !roles.includes("server") ? "retired" : "down";
  }
  if (liveness !== "alive") return "suspect";
  if (lowDisk) return "disk full";
  return eligibility === "draining" || eligibility === "drained" ? eligibility : "ready";
}

/** Problems first, then servers, then by name with numbers in their order. */
export const byCondition = (a: Listed, b: Listed): number =>
  CONDITIONS.indexOf(a.condition) - CONDITIONS.indexOf(b.condition) ||
  Number(b.isServer) - Number(a.isServer) ||
  compareNaturally(a.id, b.id);

export const problemsFirst = (nodes: readonly Node[]): readonly Node[] =>
  nodes
    .map((node) => {
      const isServer = node.roles.includes("server");
      return { node, id: node.id, condition: nodeCondition(node), isServer };
    })
    .sort(byCondition)
    .map(({ node }) => node);

/** `2 down, 1 draining, 197 ready` */
export function conditionCounts(conditions: readonly Condition[]): string {
  const groups = Map.groupBy(conditions, (condition) => condition);
  return CONDITIONS.filter((condition) => groups.has(condition))
    .map((condition) => `${formatCount(groups.get(condition)?.length ?? 0)} ${condition}`)
    .join(", ");
}

const NAMED_MAX = 8;

/** `w1, w2, w10`, or the first few `and 12 more`. */
export function nodeNames(ids: readonly string[]): string {
  const more = ids.length > NAMED_MAX ? ` and ${formatCount(ids.length - NAMED_MAX)} more` : "";
  return ids.toSorted(compareNaturally).slice(0, NAMED_MAX).join(", ") + more;
}
