import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { addressesNamed } from "../connection/connect.ts";
import { directoryCache, expireMembers } from "../connection/known-members.ts";
import { readClusterFile, rememberChoices } from "../data-root/cluster-file.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { stopCluster } from "./stop-cluster.ts";

/**
 * Call when a node has left. If it is a node of a local cluster that spans machines, `nl up` no
 * longer starts it. Its directory stays.
 */
export async function forgetLocalNode(
  nodeId: string,
  { args, world }: CommandContext,
): Promise<void> {
  if (addressesNamed(args, world)) return;
  await forgetNodesIn(dataRoot(args.data, world.env), [nodeId], world);
}

/** Returns those of these former members that `nl up` has managed until now. */
export function forgetNodesIn(
  root: string,
  nodeIds: readonly string[],
  world: World,
): Promise<readonly string[]> {
  expireMembers(directoryCache(root));
  return withRootLock(root, world, async () => {
    const cluster = orFail(readClusterFile(root));
    const only = nodeIds.filter((nodeId) => cluster?.nodes.some(({ id }) => id === nodeId));
    if (cluster?.host === undefined || only.length === 0) return [];
    await stopCluster(root, { graceMillis: 0, only });
    const units = new NodeUnits(root, world.env);
    units.remove(units.ids.filter((id) => only.includes(id)));
    rememberChoices(root, cluster, { nodes: cluster.nodes.filter(({ id }) => !only.includes(id)) });
    return only;
  });
}
