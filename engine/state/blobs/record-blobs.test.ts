import { expect, test } from "bun:test";
import { packBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import type { PeerId } from "../../model/ids.ts";
import { node, nodeInfo, TestCluster } from "../testing/test-cluster.ts";
import { BLOB } from "./blob.ts";

const OUTPUT = { id: packBlob("a".repeat(64)), sizeBytes: 1, content: "output" } as const;

test("a worker cannot seal and trim another node's output", () => {
  const cluster = new TestCluster({ nodes: 1 });
  const worker = nodeInfo(2, { peerId: 0 as PeerId, roles: ["worker"] });
  cluster.run({ kind: "register-node", node: worker });
  cluster.start(1);
  cluster.finish(1, 0);
  const sealed = [{ attemptId: cluster.newest(1).id, blobs: [OUTPUT] }];
  cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });

  cluster.run({ kind: "record-blobs", ...noChanges(node(2)), sealed, trimmed: [OUTPUT.id] });

  expect(cluster.state.records(BLOB).get(OUTPUT.id)).toMatchObject({
    holders: ["n1"],
    isTrimmed: false,
  });
});
