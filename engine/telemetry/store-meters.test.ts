import { expect, test } from "bun:test";
import { Registry } from "prom-client";
import { blobId, MIB, StoredData } from "../state/testing/stored-data.ts";
import { node } from "../state/testing/test-cluster.ts";
import { storeMeters } from "./store-meters.ts";

test("last copies are counted from 0 for each node, however often the metrics are read", async () => {
  const cluster = new StoredData();
  const registry = new Registry();
  storeMeters(registry, () => cluster.state);
  cluster.store(1, MIB);
  const trimming = {
    redundant: [],
    copied: [],
    heldCount: 0,
    replicatedCount: 0,
    trimmed: [blobId(1)],
    heldBack: ["user/bob"],
  };

  cluster.run({ kind: "trim-blobs", nodeId: node(1), ...trimming });
  await registry.metrics();

  const text = await registry.metrics();
  expect(text).toContain('nl_store_last_copies_deleted_total{node="n1"} 1\n');
  expect(text).toContain('nl_store_last_copies_deleted_total{node="n2"} 0\n');
  expect(text).toContain('nl_store_held_back_users{node="n1"} 1\n');
});
