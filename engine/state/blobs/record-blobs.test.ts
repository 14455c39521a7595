import { expect, test } from "bun:test";
import { packBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { STORE_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import type { PeerId } from "../../model/ids.ts";
import { node, nodeInfo, TestCluster } from "../testing/test-cluster.ts";
import { BLOB } from "./blob.ts";

const OUTPUT = { id: packBlob("a".repeat(64)), sizeBytes: 1, content: "output" } as const;

test.each([
  [V1_LEVEL, { holders: ["n1"], isTrimmed: false }],
  [STORE_LEVEL, { holders: ["n1"], isTrimmed: true }],
])("at level %d, a worker that seals and trims another node's output leaves %j", (level, left) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: level });
  const worker = nodeInfo(2, { peerId: 0 as PeerId, roles: ["worker"], featureLevel: level });
  cluster.run({ kind: "register-node", node: worker });
  cluster.start(1);
  cluster.finish(1, 0);
  const sealed = [{ attemptId: cluster.newest(1).id, blobs: [OUTPUT] }];
  cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });

  cluster.run({ kind: "record-blobs", ...noChanges(node(2)), sealed, trimmed: [OUTPUT.id] });

  expect(cluster.state.records(BLOB).get(OUTPUT.id)).toMatchObject(left);
});
