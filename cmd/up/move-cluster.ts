import { readNodeAddresses, writeNodeAddresses } from "../../engine/node/node-addresses.ts";
import { HTTP_OFFSET } from "../agent/settings/listen-addresses.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { directoryCache, expireMembers } from "../connection/known-members.ts";
import {
  advertisedAddresses,
  LOOPBACK_HOST,
  type LocalCluster,
  type LocalNode,
  localRpcAddress,
  nodeDirectory,
  rememberChoices,
} from "../data-root/cluster-file.ts";
import { agentPid, stopAgent } from "../data-root/node-process.ts";
import { reservePorts } from "../data-root/ports.ts";
import { rejectRestartFromJob } from "../data-root/restart-from-job.ts";
import { isManaged } from "./at-boot/managed-nodes.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { otherBuilds } from "./other-builds.ts";
import type { Starting } from "./start-nodes.ts";

/**
 * The nodes on another range of ports, which is then reserved for them. Agents of another build
 * keep their ports, because their restart would be an upgrade.
 */
export async function nodesOnPorts(
  local: Pick<Starting, "root" | "cluster">,
  first: number | null,
): Promise<readonly LocalNode[]> {
  const { nodes } = local.cluster;
  if (first === null || first === nodes[0]?.rpcPort) return nodes;
  const others = otherBuilds(local).map(({ id }) => id);
  if (others.length > 0) {
    throw nlFailure(
      "wrong_state",
      `cannot change ports while another build of nl runs on ${others.join(" ")}`,
      "for a second cluster: nl up --data DIR; to upgrade this one first: nl up --upgrade",
    );
  }
  const obstacle = await reservePorts(first, nodes.length);
  if (obstacle !== null) {
    throw nlFailure("refused", `port ${obstacle.port} is used by ${obstacle.holder}`);
  }
  return nodes.map(({ id }, at) => ({
    id,
    rpcPort: first + at,
    httpPort: first + HTTP_OFFSET + at,
  }));
}

/**
 * Saves a new host or new ports, and stops the agents so that they start again with them. Their
 * task hosts keep the jobs running.
 */
export async function moveCluster(
  { host, nodes }: Required<Pick<LocalCluster, "host" | "nodes">>,
  { root, cluster, steps }: Pick<Starting, "root" | "cluster" | "steps">,
): Promise<LocalCluster> {
  const [before, port] = [cluster.host ?? LOOPBACK_HOST, cluster.nodes[0]?.rpcPort];
  if (host === before && nodes[0]?.rpcPort === port) return cluster;
  const units = new NodeUnits(root, process.env);
  for (const { id } of cluster.nodes) {
    if (!isManaged(units, id)) rejectRestartFromJob(agentPid(root, id));
  }
  const pids = cluster.nodes.flatMap(({ id }) => agentPid(root, id) ?? []);
  await Promise.all(pids.map((pid) => stopAgent(pid)));
  if (pids.length > 0) steps.line("  ✓ stopped the agents for the new address; jobs keep running");
  if (before !== LOOPBACK_HOST) {
    const old = host === before ? `${before}:${port}` : before;
    const remedy = host === LOOPBACK_HOST ? "" : "; to reconnect a worker, repeat nl cluster add";
    steps.warn(`other machines can no longer connect to ${old}${remedy}`);
  }
  expireMembers(directoryCache(root));
  return rememberChoices(root, cluster, { host, nodes, hasMoved: true });
}

/** For a node of a moved cluster: saves its new address and returns flags with the others'. */
export function movedFlags(
  root: string,
  cluster: LocalCluster,
  node: LocalNode,
): readonly string[] {
  if (cluster.hasMoved !== true) return [];
  const directory = nodeDirectory(root, node.id);
  const addresses = advertisedAddresses(cluster, node);
  const known = readNodeAddresses(directory);
  if (known.ok && known.value.rpcAddress !== addresses.rpcAddress) {
    writeNodeAddresses(directory, addresses);
  }
  const others = cluster.nodes.filter(({ id }) => id !== node.id).map(localRpcAddress);
  return others.length === 0 ? [] : ["--addr", others.join(",")];
}
