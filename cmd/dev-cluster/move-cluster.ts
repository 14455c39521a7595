import { readNodeAddresses, writeNodeAddresses } from "../../engine/node/node-addresses.ts";
import { HTTP_OFFSET } from "../agent/settings/listen-addresses.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import {
  advertisedAddresses,
  type LocalCluster,
  type LocalNode,
  localRpcAddress,
  nodeDirectory,
  rememberChoices,
} from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";
import { reservePorts } from "../data-root/ports.ts";

/** Assigns a new port range to a stopped cluster; the nodes use it at their next start. */
export async function moveCluster(
  root: string,
  cluster: LocalCluster,
  first: number,
): Promise<LocalCluster> {
  const running = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null);
  if (running.length > 0) {
    throw nlFailure(
      "wrong_state",
      `cannot change ports while nodes are running: ${running.map(({ id }) => id).join(" ")} ` +
        `at ${running.map(localRpcAddress).join(" ")}`,
      `run nl down, then nl up --port-base ${first}; for a second cluster: nl up --data DIR`,
    );
  }
  const obstacle = await reservePorts(first, cluster.nodes.length);
  if (obstacle !== null) {
    const { port, holder } = obstacle;
    throw nlFailure("refused", `port ${port} is used by ${holder}`);
  }
  const nodes = cluster.nodes.map(({ id }, at) => ({
    id,
    rpcPort: first + at,
    httpPort: first + HTTP_OFFSET + at,
  }));
  return rememberChoices(root, cluster, { nodes, hasMoved: true });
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
