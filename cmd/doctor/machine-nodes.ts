import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { nodeAddressesPath } from "../../engine/node/node-addresses.ts";
import { directoryOwner } from "../../engine/node/open-node.ts";
import { joinedDirectory } from "../agent/join-defaults.ts";
import type { CommandContext } from "../cli/world.ts";
import { clusterFile } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { livingProcess } from "../data-root/process-file.ts";
import { agentDirectories } from "../data-root/process-scan.ts";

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

/** Where the package and the manual put a node that runs as a system service. */
const SERVICE_ROOT = "/var/lib/nl";

/** The nodes in the data directory. Unless the user named that, also those that have joined. */
export function machineNodes({
  invocation,
  world: { env },
}: CommandContext): readonly MachineNode[] {
  const root = dataRoot(invocation.text("data"), env);
  const isNamed = invocation.isGiven("data") || Boolean(env["NL_DATA_DIR"]);
  const elsewhere = isNamed
    ? []
    : [joinedDirectory(env), ...withEntries(SERVICE_ROOT), ...agentDirectories(env["HOME"])];
  const directories = new Set([...withEntries(root), ...elsewhere.filter(isJoined)]);
  return [...directories].filter((one) => existsSync(nodeAddressesPath(one))).map(describe);
}

const withEntries = (directory: string): readonly string[] => [
  directory,
  ...(orNull(() => readdirSync(directory).sort()) ?? []).map((name) => join(directory, name)),
];

const isJoined = (directory: string): boolean => !existsSync(clusterFile(join(directory, "..")));

function describe(directory: string): MachineNode {
  const owner = directoryOwner(directory);
  const { nodeId, clusterId } = owner.ok ? owner.value : { nodeId: directory, clusterId: "" };
  const isRunning = livingProcess(join(directory, "agent.json")) !== null;
  return { directory, nodeId, clusterId, isRunning, isJoined: isJoined(directory) };
}
