import type { Node } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { ownerName } from "../../engine/model/node/personal-node.ts";

/** For example, "the personal workers w1 (bea), w2 (cy)". */
export function describePersonal(workers: readonly Pick<Node, "id" | "owner">[]): string {
  const names = workers.map((node) => `${node.id} (${ownerName(node)})`);
  return cleanLine(`the personal ${names.length === 1 ? "worker" : "workers"} ${names.join(", ")}`);
}
