import { expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import { addTemporaryWorker, joinCommands, workerInfo } from "../testing/temporary-worker.ts";
import { TestCluster } from "../testing/test-cluster.ts";

const REMOVED = { kind: "refused", rejection: { kind: "removed-node" } };

function remove(cluster: TestCluster, nodeId: string): void {
  cluster.run({ kind: "leave-node", nodeId: nodeId as NodeId, deadlineMillis: 0 });
  cluster.run({ kind: "forget-node", nodeId: nodeId as NodeId });
}

const join = (cluster: TestCluster, ...how: Parameters<typeof joinCommands>) =>
  joinCommands(...how)
    .map((command) => cluster.run(command))
    .at(-1);

test("temporary workers that left take no record, and their names stay unusable", () => {
  const cluster = new TestCluster({ nodes: 1 });
  join(cluster, "permanent", { temporary: false });
  remove(cluster, "w1");

  for (let i = 0; i < 1_100; i++) remove(cluster, addTemporaryWorker(cluster));

  expect<unknown>([...cluster.state.formerNodes.keys()]).toEqual(["w1"]);
  expect(cluster.run({ kind: "register-node", node: workerInfo("w2", "s") })).toMatchObject(
    REMOVED,
  );
  expect(join(cluster, "named", { name: "w2" })).toMatchObject(REMOVED);
  join(cluster, "later", { temporary: false });
  expect<unknown>([...cluster.state.nodes.keys()]).toEqual(["n1", "w1102"]);
});

test("a temporary worker with a name of its own is recorded like any removed node", () => {
  const cluster = new TestCluster({ nodes: 1 });
  join(cluster, "named", { name: "w9" });

  remove(cluster, "w9");

  expect(join(cluster, "again", { name: "w9" })).toMatchObject(REMOVED);
  expect<string>(addTemporaryWorker(cluster)).toBe("w1");
});
