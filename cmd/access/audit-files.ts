import { existsSync } from "node:fs";
import { join } from "node:path";
import { nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { machineServers, type NodeDirArgs } from "../nodes/machine-nodes.ts";

export type NodeAudit = {
  readonly node: string;
  /** Applied log entries; the same on every node. */
  readonly applied: string;
  /** Requests that this node rejected. */
  readonly rejected: string;
};

/** The audit log files of the nodes on this machine. */
export function auditFiles(context: CommandContext<NodeDirArgs>): readonly NodeAudit[] {
  const given = context.args.dir ?? null;
  // A copy of the audit log alone is enough.
  const nodes = given === null ? machineServers(context) : [{ nodeId: given, directory: given }];
  const found = nodes
    .map(({ nodeId: node, directory: home }) => ({
      node,
      applied: join(home, "audit", "applied.jsonl"),
      rejected: join(home, "audit", "refused.jsonl"),
    }))
    .filter(({ applied }) => existsSync(applied));
  if (found.length > 0) return found;
  throw nlFailure(
    "not_found",
    "no audit log found on this machine",
    "run this on a server, as the owner of its data directory, or specify that: --dir DIR",
  );
}
