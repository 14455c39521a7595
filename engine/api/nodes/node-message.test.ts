import { expect, test } from "bun:test";
import { withDrivers } from "../../executor/registration.ts";
import { assert } from "../../lib/assert.ts";
import { StoredData } from "../../state/testing/stored-data.ts";
import { job, node } from "../../state/testing/test-cluster.ts";
import { nodeMessage } from "./node-message.ts";

test("a node that is lost during a drain names the data that only it has, until it returns", () => {
  const cluster = new StoredData();
  const nodeId = node(1);
  const listed = () => {
    const record = cluster.state.nodes.get(nodeId);
    return record && nodeMessage(record, cluster.state, undefined);
  };
  cluster.store(1, 100);
  cluster.store(2, 100, { copies: [node(2)] });
  cluster.run({ kind: "drain-node", nodeId, deadlineMillis: 1_000, message: "" });

  cluster.run({ kind: "mark-node", nodeId, liveness: "lost" });
  expect(listed()).toMatchObject({
    eligibility: "drained",
    uncopiedData: `the output and files of 1 job (${job(1)})`,
  });

  cluster.run({ kind: "mark-node", nodeId, liveness: "alive" });
  expect(listed()).toMatchObject({ eligibility: "draining", uncopiedData: undefined });
});

test.each([
  [["landlock", "plain"], ["plain"]],
  [
    ["unshare", "landlock", "plain"],
    ["unshare", "plain"],
  ],
  [["plain"], ["plain"]],
] as const)("clients see %j, and a server of the previous release sees %j", (names, stored) => {
  const { state } = new StoredData();
  const record = state.nodes.get(node(1));
  assert(record !== undefined, "the cluster has the node");
  const statuses = names.map((name) => ({ name, usable: true, detail: "", limits: [] }));

  const { drivers, labels } = withDrivers({ ...record, nodeId: record.id }, statuses);

  expect(drivers).toEqual(stored);
  expect(nodeMessage({ ...record, drivers, labels }, state, undefined).drivers).toEqual([...names]);
});
