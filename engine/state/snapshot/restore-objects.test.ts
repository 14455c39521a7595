import { expect, test } from "bun:test";
import { OBJECT_STORE, packBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { BLOB } from "../blobs/blob.ts";
import { objectStoreOf, UNUSED_OBJECT_STORE } from "../blobs/object-store.ts";
import { job, node, nodeInfo, START, TestCluster } from "../testing/test-cluster.ts";
import { readNextToBackup } from "./restore-objects.ts";
import { restoreState } from "./restore-state.ts";

const location = "s3://bucket/prefix/old";
const blobOf = (number: number) => packBlob(`${number}`.repeat(64));

/** Jobs 1 and 2 have left files, of which only the first are in object storage. Job 3 needs both. */
function halfStored(): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.run({ kind: "set-object-store", state: { ...UNUSED_OBJECT_STORE, location } });
  for (const number of [1, 2]) {
    cluster.start(number, { artifacts: ["*"] });
    cluster.finish(number, 0);
    const blobs = [{ id: blobOf(number), sizeBytes: 9, content: "files" }] as const;
    const sealed = [{ attemptId: cluster.newest(number).id, blobs }];
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
  }
  cluster.run({ kind: "record-blobs", ...noChanges(OBJECT_STORE), added: [blobOf(1)] });
  cluster.submit(3, { after: [1, 2].map((number) => ({ job: job(number), when: "success" })) });
  return cluster;
}

function restored({ state }: TestCluster, clusterId: string) {
  return restoreState(state, { clusterId, clusterName: "dev", at: START, members: [] });
}

test("a complete restore keeps the data in object storage, but only reads the old directory", () => {
  const cluster = halfStored();

  const state = restored(cluster, cluster.state.clusterId);

  expect(objectStoreOf(state)).toMatchObject({ location: "", formerLocations: [location] });
  expect([...state.records(BLOB).values()]).toMatchObject([
    { id: blobOf(1), holders: [OBJECT_STORE] },
  ]);
  expect([1, 2].map((one) => state.jobs.get(job(one))?.state)).toEqual(["completed", "pending"]);
});

test("a restore reads next to its backup first, also for a move that was in progress", () => {
  const cluster = halfStored();
  const moving = {
    ...UNUSED_OBJECT_STORE,
    location,
    formerLocations: ["s3://bucket/prefix/older"],
  };
  cluster.run({ kind: "set-object-store", state: moving });
  const state = restored(cluster, cluster.state.clusterId);

  readNextToBackup(state, "s3://replica/p/old/backups/1.age");

  expect(objectStoreOf(state)?.formerLocations).toEqual([
    "s3://replica/p/old",
    "s3://replica/p/older",
    location,
    "s3://bucket/prefix/older",
  ]);
});

test("a plain restore has no object storage, and repeats the jobs whose files were there", () => {
  const state = restored(halfStored(), "other");

  expect([objectStoreOf(state), state.records(BLOB).size]).toEqual([undefined, 0]);
  expect(state.jobs.get(job(1))?.state).toBe("pending");
});

function publishSetting(cluster: TestCluster, store: string): void {
  const labels = { "nl.store": store };
  cluster.run({
    kind: "register-node",
    node: nodeInfo(1, { labels }),
  });
}

test("object storage stays on if a server that uses it has registered since the decision", () => {
  const cluster = halfStored();
  publishSetting(cluster, "s3://bucket/prefix");

  cluster.run({ kind: "set-object-store", state: null });

  expect(objectStoreOf(cluster.state)?.location).toBe(location);
  expect(cluster.state.records(BLOB).get(blobOf(1))?.holders).toContain(OBJECT_STORE);
});

test("turning object storage off forgets its copies, and keeps those of nodes", () => {
  const cluster = halfStored();
  publishSetting(cluster, "off");

  cluster.run({ kind: "set-object-store", state: null });

  expect(objectStoreOf(cluster.state)).toBeUndefined();
  expect(cluster.state.records(BLOB).get(blobOf(1))?.holders).toEqual([node(1)]);
});
