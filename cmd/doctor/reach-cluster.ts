import type { Client, ClusterStatus } from "../../engine/client/client.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { readNodeAddresses } from "../../engine/node/node-addresses.ts";
import { connectAsNode } from "../agent/drain-on-exit.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { openClient } from "../connection/connect.ts";
import type { MachineNode, NodeDirArgs } from "../nodes/machine-nodes.ts";
import type { Members } from "./check-node.ts";

export type ReachedCluster = {
  /** The caller closes it. */
  readonly client: Client;
  readonly status: ClusterStatus;
};

const NODE_TIMEOUT_MILLIS = 5_000;

/** Connects to the selected cluster or, without one, to that of `node` with its certificate. */
export async function reachCluster(
  { args, world }: CommandContext<NodeDirArgs>,
  node: MachineNode | undefined,
): Promise<Result<ReachedCluster, NlError>> {
  if (node !== undefined && args.dir !== undefined) return reachAsNode(node);
  const selected = await reach(() => openClient(args, world));
  if (selected.ok) return selected;
  const { error } = selected;
  if (error.code !== "no_cluster" || node === undefined) {
    return err({ ...error, hint: asTyped(error.hint, world.env) });
  }
  return reachAsNode(node);
}

function reachAsNode(node: MachineNode): Promise<Result<ReachedCluster, NlError>> {
  return reach(() => {
    const { rpcAddress } = orFail(readNodeAddresses(node.directory));
    return connectAsNode({ ...node, rpcAddress }, { bindHost: null })(NODE_TIMEOUT_MILLIS);
  });
}

/** Null if the call fails. It needs no quorum. */
export async function listMembers({ client, status }: ReachedCluster): Promise<Members | null> {
  const listed = await client.listNodes({ stale: true });
  return listed.ok ? { clusterId: status.clusterId, nodes: listed.value.nodes } : null;
}

async function reach(open: () => Promise<Client>): Promise<Result<ReachedCluster, NlError>> {
  try {
    const client = await open();
    const status = await client.getStatus();
    if (status.ok) return ok({ client, status: status.value });
    client.close();
    return status;
  } catch (error) {
    if (!(error instanceof NlFailure)) throw error;
    return err(error.error);
  }
}
