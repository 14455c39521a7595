import { statSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname } from "node:path";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { nodeDirectory, readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot, withoutLinks } from "../data-root/data-root.ts";
import { findLocalNode } from "../up/local-node.ts";
import {
  isJoined,
  type MachineNode,
  machineNodes,
  type NodeDirArgs,
  onlyNode,
} from "./machine-nodes.ts";

export type SelectedNode = Pick<MachineNode, "directory" | "nodeId" | "isJoined">;

export const NODE_POSITIONAL = { name: "NODE", min: 0, max: 1 } as const;

/** The node of this machine that the command line names, or else the only one. */
export function selectNode(context: CommandContext<NodeDirArgs>): SelectedNode {
  const { args, world } = context;
  const [name] = args.positionals;
  const nodes = machineNodes(context).map((node) => ({
    ...node,
    directory: withoutLinks(node.directory),
  }));
  const ids = nodes.map(({ nodeId }) => nodeId);
  if (name === undefined) {
    if (new Set(ids).size <= 1) return onlyNode(nodes);
    throw new UsageError("this machine has several nodes", `name one: ${ids.join(", ")}`);
  }
  const root = dataRoot(args.data, world.env);
  const cluster = args.dir !== undefined ? null : orFail(readClusterFile(root));
  // The file also lists a node whose directory was deleted.
  if (cluster !== null && (cluster.nodes.some(({ id }) => id === name) || !ids.includes(name))) {
    const { id } = findLocalNode(cluster, name);
    return { directory: nodeDirectory(root, id), nodeId: id, isJoined: false };
  }
  if (ids.includes(name)) return onlyNode(nodes.filter(({ nodeId }) => nodeId === name));
  if (name === hostname() && nodes.length > 0) return onlyNode(nodes);
  throw nlFailure(
    nodes.length === 0 ? "no_cluster" : "not_found",
    `no node "${name}" was found on this machine`,
    "run this on its machine as the owner of its data directory, or specify that: --dir DIR",
  );
}

/** The command that stops or starts the node in a directory. */
export function nodeCommand(
  verb: "start" | "stop",
  directory: string,
  { world }: CommandContext,
): string {
  const isLocal = !isJoined(directory) && dirname(directory) === dataRoot(undefined, world.env);
  return `nl node ${verb} ${isLocal ? basename(directory) : `--dir ${shellWord(directory)}`}`;
}

/** The agent could not read a file that another account has written. */
export function requireOwner(directory: string): void {
  if (statSync(directory).uid === process.getuid?.()) return;
  throw nlFailure("refused", `${directory} belongs to another account`, "run this as its owner");
}
