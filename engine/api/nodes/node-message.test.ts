import { expect, test } from "bun:test";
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
