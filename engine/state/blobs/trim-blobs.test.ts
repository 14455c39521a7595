import { expect, test } from "bun:test";
import { blobId, MIB, StoredData } from "../testing/stored-data.ts";
import { node } from "../testing/test-cluster.ts";
import { storeShortage } from "./store-shortage.ts";

const NOTHING = {
  kind: "trim-blobs",
  redundant: [],
  copied: [],
  trimmed: [],
  heldCount: 0,
  replicatedCount: 0,
  heldBack: [],
} as const;

test("of three nodes that each drop the same redundant copy, only the first does", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB, { copies: [node(2), node(3)] });

  for (const number of [1, 2, 3]) {
    cluster.run({ ...NOTHING, nodeId: node(number), redundant: [blobId(1)] });
  }

  expect(cluster.blob(1)).toMatchObject({ holders: ["n2", "n3"], isTrimmed: false });
});

test("counts a last copy once, and no other copy", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB);
  cluster.store(2, MIB, { copies: [node(2)] });
  const trim = { ...NOTHING, nodeId: node(1), trimmed: [blobId(1), blobId(1), blobId(2)] };

  cluster.run(trim);
  cluster.run(trim);

  const deleted = { deletedCount: 1, deletedBytes: MIB, deletedAt: cluster.now };
  expect(storeShortage(cluster.state, node(1))).toMatchObject(deleted);
});

test("keeps a copy that a job has come to need since the decision", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB);
  cluster.consume("alice", 2, [1]);

  cluster.run({ ...NOTHING, nodeId: node(1), trimmed: [blobId(1)] });

  expect(cluster.blob(1).holders).toEqual([node(1)]);
});

test("keeps a copy whose only other holder has begun to drain since the decision", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB, { copies: [node(2)] });
  cluster.run({ kind: "drain-node", nodeId: node(2), deadlineMillis: 1_000, message: "" });

  cluster.run({ ...NOTHING, nodeId: node(1), copied: [blobId(1)] });

  expect(cluster.blob(1).holders).toEqual([node(1), node(2)]);
});

test("keeps a last copy if other data has left the node since the decision", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB);
  cluster.store(2, MIB);
  const decided = { ...NOTHING, nodeId: node(1), heldCount: 2 };

  cluster.run({ ...decided, trimmed: [blobId(1)] });
  cluster.run({ ...decided, trimmed: [blobId(2)] });

  expect([cluster.blob(1).holders, cluster.blob(2).holders]).toEqual([[], [node(1)]]);
});

test("keeps a last copy if another blob has become redundant since the decision", () => {
  const cluster = new StoredData();
  cluster.store(1, MIB);
  cluster.store(2, MIB, { copies: [node(2), node(3)] });
  const trim = { ...NOTHING, nodeId: node(1), trimmed: [blobId(1)] };

  cluster.run(trim);
  const whenOutdated = cluster.blob(1).holders;
  cluster.run({ ...trim, replicatedCount: 1 });

  expect([whenOutdated, cluster.blob(1).holders]).toEqual([[node(1)], []]);
});
