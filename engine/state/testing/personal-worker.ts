import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import { HOST_LABEL } from "../../model/jobs/constraints.ts";
import type { CommandBody, RegisterNode } from "../command.ts";
import { workerInfo } from "./temporary-worker.ts";
import type { TestCluster } from "./test-cluster.ts";

/** The commands with which the proposing user adds a personal worker. It requests the name `n9`. */
export function personalJoinCommands(storeId: string): readonly [CommandBody, CommandBody] {
  const token = { tokenId: storeId, secretHash: "hash" };
  const limits = { lifetimeMillis: 3_600_000, uses: 1 };
  const addresses = { rpcAddress: "chosen:7171", httpAddress: "chosen:7181" };
  const version = { featureLevel: FEATURE_LEVEL, version: "test" };
  const node = { name: "n9" as NodeId, storeId, seat: "voter", ...addresses, ...version } as const;
  return [
    { kind: "create-join-token", ...token, ...limits, role: "worker", personal: true },
    { kind: "redeem-join-token", ...token, node },
  ];
}

/** The spec fields of a job that runs on the machine of `addPersonalWorker`. */
export const AT_DESK = { here: "/home", machine: "desk", driver: "plain" } as const;

/** Joins and registers a worker of `owner`, and returns its registration. */
export function addPersonalWorker(
  cluster: TestCluster,
  owner: string,
  change: Partial<RegisterNode> = {},
): RegisterNode {
  const storeId = `store${cluster.entries.length}`;
  for (const body of personalJoinCommands(storeId)) cluster.change(body, { principal: owner });
  const joined = cluster.state.nodes.values().find((node) => node.storeId === storeId);
  assert(joined !== undefined, "the worker has joined");
  const node = workerInfo(joined.id, storeId, {
    featureLevel: FEATURE_LEVEL,
    drivers: ["plain"],
    ...change,
    labels: { [HOST_LABEL]: AT_DESK.machine, [`nl.account/${owner}`]: "", ...change.labels },
  });
  cluster.run({ kind: "register-node", node });
  return node;
}
