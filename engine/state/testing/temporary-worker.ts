import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { NOBODY, type NodeId } from "../../model/ids.ts";
import type { CommandBody, RegisterNode } from "../command.ts";
import { nodeInfo, type TestCluster } from "./test-cluster.ts";

/** The commands with which a worker joins. */
export function joinCommands(
  storeId: string,
  { temporary = true, name = "", featureLevel = FEATURE_LEVEL } = {},
): readonly CommandBody[] {
  const token = { tokenId: `${temporary}`, secretHash: "hash" };
  const limits = { lifetimeMillis: 3_600_000, uses: 10_000 };
  const addresses = { rpcAddress: "worker:7171", httpAddress: "" };
  const node = { name: name as NodeId, storeId, ...addresses, featureLevel, version: "test" };
  return [
    { kind: "create-join-token", ...token, ...limits, role: "worker", temporary },
    { kind: "redeem-join-token", ...token, node: { ...node, seat: "voter" } },
  ];
}

export const workerInfo = (
  nodeId: string,
  storeId: string,
  change: Partial<RegisterNode> = {},
): RegisterNode => ({
  ...nodeInfo(0, { peerId: NOBODY, roles: ["worker"] }),
  nodeId: nodeId as NodeId,
  storeId,
  ...change,
});

/** Joins and registers a temporary worker, and returns the name that the cluster chose. */
export function addTemporaryWorker(cluster: TestCluster, timeLeftMillis?: number): NodeId {
  const storeId = `store-${cluster.entries.length}-temporary`;
  for (const command of joinCommands(storeId)) cluster.run(command);
  const joined = cluster.state.nodes.values().find((node) => node.storeId === storeId);
  assert(joined !== undefined, "the worker has joined");
  cluster.run({ kind: "register-node", node: workerInfo(joined.id, storeId, { timeLeftMillis }) });
  return joined.id;
}
