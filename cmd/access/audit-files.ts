import { existsSync } from "node:fs";
import { join } from "node:path";
import { nlError } from "../../engine/model/error-code.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { readClusterFile } from "../dev-cluster/cluster-file.ts";
import { dataRoot } from "../dev-cluster/data-root.ts";

export const DIR_FLAG = {
  type: "string",
  valueHint: "DIR",
  description: "Data directory of a node that was not created by nl up",
} as const;

export type NodeAudit = {
  readonly node: string;
  /** What the cluster did: the same on every node. */
  readonly applied: string;
  /** Whom this node has refused. */
  readonly refused: string;
};

/** Where the nodes of this machine write down what happens. */
export function auditFiles(invocation: Invocation, world: World): readonly NodeAudit[] {
  const directory = invocation.text("dir");
  const root = dataRoot(invocation.text("data"), world.env);
  const nodes =
    directory === null
      ? (orFail(readClusterFile(root))?.nodes ?? []).map(({ id }) => [id, join(root, id)] as const)
      : [[directory, directory] as const];
  const found = nodes
    .map(([node, home]) => ({
      node,
      applied: join(home, "audit", "applied.jsonl"),
      refused: join(home, "audit", "refused.jsonl"),
    }))
    .filter(({ applied }) => existsSync(applied));
  if (found.length > 0) return found;
  throw new NlFailure(
    nlError("not_found", "no node has an audit here", "name the directory of one: --dir DIR"),
  );
}
