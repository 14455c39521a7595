import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { isWorkerOnly } from "../../engine/node/known-servers.ts";
import { nodeAddressesPath } from "../../engine/node/node-addresses.ts";
import { directoryOwner } from "../../engine/node/open-node.ts";
import { type Args, type ConnectionArgs, valueFlag } from "../cli/args.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { clusterFile, readClusterFile } from "../data-root/cluster-file.ts";
import { dataRoot, joinedDirectory, withoutLinks } from "../data-root/data-root.ts";
import { livingProcess } from "../data-root/process-file.ts";
import { agentDirectories } from "../data-root/process-scan.ts";
import { defaultWorkerDirectory } from "../worker/worker-directory.ts";

/** A node whose directory is on this machine. */
export type MachineNode = {
  readonly directory: string;
  /** If the node's identity cannot be read, the directory, and `clusterId` is empty. */
  readonly nodeId: string;
  readonly clusterId: string;
  readonly isRunning: boolean;
  /** False for a node of `nl up`. */
  readonly isJoined: boolean;
};

export const NODE_DIR_ARG = valueFlag(
  "DIR",
  "Data directory of the node (default: search this machine)",
);

export type NodeDirArgs = Args<{ dir: typeof NODE_DIR_ARG }>;

/** Where the package and the manual put a node that runs as a system service. */
const SERVICE_ROOT = "/var/lib/nl";
/** Any one of these files marks a node's directory, even if the others are lost. */
const NODE_FILES = ["node.json", "log.sqlite", "mark"];

/**
 * The node of `--dir`, or else those in the data directory. Unless the user named that, also those
 * that have joined. Every command that works on a node's directory finds it here.
 */
export function machineNodes({
  args,
  world: { env },
}: CommandContext<Pick<NodeDirArgs, "dir" | "data">>): readonly MachineNode[] {
  const given = args.dir;
  if (given !== undefined) {
    requireNodeData(resolve(given));
    return [describe(resolve(given))];
  }
  const root = dataRoot(args.data, env);
  const isNamed = args.data !== undefined || Boolean(env["NL_DATA_DIR"]);
  const elsewhere = isNamed
    ? []
    : [
        joinedDirectory(env),
        defaultWorkerDirectory(env),
        ...withEntries(SERVICE_ROOT),
        ...agentDirectories(env["HOME"]),
      ];
  const found = [...withEntries(root), ...elsewhere.filter(isJoined)].filter(
    (one) => existsSync(nodeAddressesPath(one)) && !hasLeftLocalCluster(one),
  );
  return [...new Set(found.map(withoutLinks))].map(describe);
}

/** The nodes that `nl up` does not manage, for a hint. The command's `--dir` may mean anything. */
export const joinedNodes = ({
  args,
  world,
}: CommandContext<ConnectionArgs>): readonly MachineNode[] =>
  (orNull(() => machineNodes({ args: { data: args.data }, world })) ?? []).filter(
    (node) => node.isJoined,
  );

/** The servers of one cluster; that of `nl up`, if it has any here. */
export function machineServers(context: CommandContext<NodeDirArgs>): readonly MachineNode[] {
  const servers = machineNodes(context).filter(({ directory }) => !isWorkerOnly(directory));
  const local = servers.find((node) => !node.isJoined);
  if (local !== undefined)
    return servers.filter((node) => !node.isJoined || node.clusterId === local.clusterId);
  if (new Set(servers.map(({ clusterId }) => clusterId)).size > 1) throw ambiguous(servers);
  return servers;
}

/** For a command that changes one node, and must not guess which. */
export function onlyNode(nodes: readonly MachineNode[]): MachineNode {
  const [node, other] = nodes;
  if (other !== undefined) throw ambiguous(nodes);
  if (node !== undefined) return node;
  throw new UsageError(
    "no node was found on this machine",
    "run this as the owner of the node's data directory, or specify it: --dir DIR",
  );
}

export function requireNodeData(directory: string): void {
  // Throws if this user cannot read the directory; otherwise every file would seem to be missing.
  const names = readdirSync(directory);
  if (NODE_FILES.some((name) => names.includes(name))) return;
  throw nlFailure(
    "refused",
    `${directory} is not the data directory of an nl node`,
    "specify a node's directory, which contains node.json and log.sqlite",
  );
}

export const isJoined = (directory: string): boolean =>
  !existsSync(clusterFile(dirname(directory)));

const ambiguous = (nodes: readonly MachineNode[]): UsageError =>
  new UsageError(
    `this machine has several nodes: ${nodes.map(({ directory }) => directory).join(", ")}`,
    "specify one: --dir DIR",
  );

const withEntries = (directory: string): readonly string[] => [
  directory,
  ...(orNull(() => readdirSync(directory).sort()) ?? []).map((name) => join(directory, name)),
];

/** `nl cluster leave` takes a node of `nl up` off the list, and keeps its directory. */
function hasLeftLocalCluster(directory: string): boolean {
  const cluster = readClusterFile(dirname(directory));
  if (!cluster.ok || cluster.value === null) return false;
  const { nodeId, isRunning } = describe(directory);
  const name = basename(directory);
  return nodeId === name && !isRunning && !cluster.value.nodes.some(({ id }) => id === name);
}

function describe(directory: string): MachineNode {
  const owner = directoryOwner(directory);
  const { nodeId, clusterId } = owner.ok ? owner.value : { nodeId: directory, clusterId: "" };
  const isRunning = livingProcess(join(directory, "agent.json")) !== null;
  return { directory, nodeId, clusterId, isRunning, isJoined: isJoined(directory) };
}
