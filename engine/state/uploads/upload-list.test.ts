import { expect, test } from "bun:test";
import { type BlobId, blobHash, uploadBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { LIMITS } from "../../model/limits.ts";
import { BLOB } from "../blobs/blob.ts";
import { BlobLifetime } from "../blobs/blob-lifetime.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { uploadsToBackUp } from "../snapshot/lost-outputs.ts";
import { restoreState } from "../snapshot/restore-state.ts";
import { node, START, specWith, TestCluster } from "../testing/test-cluster.ts";
import { archivesOf, UPLOAD_LIST } from "./upload-list.ts";

const idOf = (digit: string): BlobId => uploadBlob(digit.repeat(64));
const [A, B, C, FIRST, SECOND] = [idOf("a"), idOf("b"), idOf("c"), idOf("1"), idOf("2")];

/** Job 1 runs with [A, B], and a template has [A, C]. Nothing is new any more. */
function twoUploads(): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  const uploads = [A, B, C].map((id) => ({ id, sizeBytes: 10 }));
  cluster.run({ kind: "record-blobs", ...noChanges(node(1)), uploads });
  cluster.run({ kind: "record-upload-list", id: FIRST, archives: [A, B] });
  cluster.run({ kind: "record-upload-list", id: SECOND, archives: [A, C] });
  cluster.start(1, { upload: blobHash(FIRST) });
  const definition = JSON.stringify({ run: "make", upload: blobHash(SECOND) });
  cluster.run({ kind: "put-template", name: "make", definition });
  cluster.wait(LIMITS.newUploadMillis);
  return cluster;
}

function afterExpiry(cluster: TestCluster) {
  cluster.run({ kind: "forget-uploads", ids: [FIRST, SECOND, A, B, C] });
  const lifetime = new BlobLifetime(cluster.state, cluster.now);
  const blobs = [...cluster.state.records(BLOB).values()];
  const needed = blobs.filter((blob) => lifetime.isNeeded(blob));
  return { stored: blobs.map(({ id }) => id), needed: needed.map(({ id }) => id) };
}

test("an archive is needed, and stays, for as long as one of its lists", () => {
  const cluster = twoUploads();
  expect(afterExpiry(cluster)).toEqual({ stored: [A, B, C], needed: [A, B, C] });

  cluster.finish(1, 0);
  expect(afterExpiry(cluster)).toEqual({ stored: [A, B, C], needed: [A, C] });

  cluster.collect(1);
  expect(afterExpiry(cluster)).toEqual({ stored: [A, C], needed: [A, C] });

  cluster.run({ kind: "remove-template", name: "make" });
  expect(afterExpiry(cluster)).toEqual({ stored: [], needed: [] });
  expect(cluster.state.records(UPLOAD_LIST).size).toBe(0);
});

test("a list that is sent again protects its old archives until its job is submitted", () => {
  const cluster = twoUploads();
  cluster.run({ kind: "remove-template", name: "make" });

  cluster.run({ kind: "record-upload-list", id: SECOND, archives: [A, C] });

  expect(afterExpiry(cluster).needed).toEqual([A, B, C]);
  const [sender = ""] = cluster.state.records(UPLOAD_LIST).get(SECOND)?.senders ?? [];
  expect(cluster.state.index(UPLOAD_LIST).listedCount(sender)).toBe(4);
});

test("an upload that only an undo could use stays for a week, but a full store may give it up", () => {
  const cluster = twoUploads();
  const spec = encodeSpec(specWith({ upload: blobHash(SECOND) }));
  const timing = { when: { kind: "every", everyMillis: 60_000 }, timezone: "UTC" } as const;
  const rules = { startsAt: START, overlap: "skip", catchUpMax: 1, jitterMillis: 0 } as const;
  const order = { ...timing, ...rules, jobs: [{ name: "make", spec, secrets: [] }] };
  const fields = { name: "make", paused: null, nextAt: START, mayUseAll: false };
  cluster.run({ kind: "put-schedule", ...fields, order });
  cluster.run({ kind: "remove-template", name: "make" });
  expect(afterExpiry(cluster).needed).toEqual([A, B, C]);

  cluster.run({ kind: "remove-schedule", name: "make", mayChangeAny: true });
  expect(afterExpiry(cluster)).toEqual({ stored: [A, B, C], needed: [A, B] });

  cluster.wait(LIMITS.earlierUploadMillis);
  expect(afterExpiry(cluster).stored).toEqual([A, B]);
});

test("a backup has the archives, and a restored cluster their lists", () => {
  const { state } = twoUploads();

  const saved = uploadsToBackUp(state).get(blobHash(SECOND));
  const restored = restoreState(state, {
    clusterId: "new",
    clusterName: "dev",
    at: START,
    members: [],
  });

  expect(saved).toEqual(new Set([A, C].map(blobHash)));
  expect(archivesOf(restored, blobHash(SECOND))).toEqual([A, C]);
  expect(new BlobLifetime(restored, START).isReferenced(C)).toBe(true);
});
