import { existsSync } from "node:fs";
import { join } from "node:path";
import { valueFlag } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";

export const DIR_FLAG = valueFlag("DIR", "Data directory of a node that was not created by nl up");

export type NodeAudit = {
  readonly node: string;
  /** Applied log entries; the same on every node. */
  readonly applied: string;
  /** Requests that this node rejected. */
  readonly rejected: string;
};

/** The audit log files of the nodes on this machine. */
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
      rejected: join(home, "audit", "refused.jsonl"),
    }))
    .filter(({ applied }) => existsSync(applied));
  if (found.length > 0) return found;
  throw nlFailure(
    "not_found",
    "no audit log found on this machine",
    "specify a node's data directory with --dir DIR",
  );
}
