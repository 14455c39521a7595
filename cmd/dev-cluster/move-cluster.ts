import { nlError } from "../../engine/model/error-code.ts";
import { readNodeAddresses, writeNodeAddresses } from "../../engine/node/node-addresses.ts";
import { HTTP_OFFSET } from "../agent/settings/listen-addresses.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import {
  addressOf,
  type LocalCluster,
  type LocalNode,
  nodeDirectory,
  rememberChoices,
} from "./cluster-file.ts";
import { agentPid } from "./processes/node-process.ts";
import { claimRow } from "./processes/ports.ts";

/** Gives a cluster that does not run another row of ports; its nodes go there when they start. */
export async function moveCluster(
  root: string,
  cluster: LocalCluster,
  first: number,
): Promise<LocalCluster> {
  const running = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null);
  if (running.length > 0) {
    throw new NlFailure(
      nlError(
        "wrong_state",
        `${running.map(({ id }) => id).join(" ")} of the cluster here run, at ${running.map(addressOf).join(" ")}`,
        `nl down first, then nl up --port-base ${first} moves it; another one: nl up --data DIR`,
      ),
    );
  }
  const obstacle = await claimRow(first, cluster.nodes.length);
  if (obstacle !== null) {
    const { port, holder } = obstacle;
    throw new NlFailure(nlError("refused", `port ${port} is used by ${holder}`));
  }
  const nodes = cluster.nodes.map(({ id }, at) => ({
    id,
    rpcPort: first + at,
    httpPort: first + HTTP_OFFSET + at,
  }));
  return rememberChoices(root, cluster, { nodes, hasMoved: true });
}

/** What a node of a moved cluster is told at its start: its own place, and where it finds the others. */
export function movedFlags(
  root: string,
  { nodes, hasMoved }: LocalCluster,
  node: LocalNode,
): readonly string[] {
  if (hasMoved !== true) return [];
  const directory = nodeDirectory(root, node.id);
  const rpcAddress = addressOf(node);
  const known = readNodeAddresses(directory);
  if (known.ok && known.value.rpcAddress !== rpcAddress) {
    writeNodeAddresses(directory, { rpcAddress, httpAddress: `127.0.0.1:${node.httpPort}` });
  }
  const others = nodes.filter(({ id }) => id !== node.id).map(addressOf);
  return others.length === 0 ? [] : ["--addr", others.join(",")];
}
