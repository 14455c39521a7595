import { expect, test } from "bun:test";
import { OBJECT_STORE, packBlob } from "../../model/blobs/blob-id.ts";
import { STORE_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { blobAvailability } from "../../scheduler/inputs/availability.ts";
import { NO_SUSPECTS } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../state/blobs/object-store.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { START, TestCluster } from "../../state/testing/test-cluster.ts";
import { objectStoreWarnings } from "./object-store-status.ts";

const storedBlob = (digit: string): BlobRecord => ({
  id: packBlob(digit.repeat(64)),
  content: "files",
  attemptId: "",
  sizeBytes: 9,
  holders: [OBJECT_STORE],
  isTrimmed: false,
  sentAt: 0 as UnixMillis,
});
const [missing, found] = [storedBlob("1"), storedBlob("2")];

function withMissingObject(featureLevel: number): ClusterView {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  const findings = { missingCount: 1, missingIds: missing.id };
  const state = { ...UNUSED_OBJECT_STORE, location: "s3://bucket/name", ...findings };
  cluster.run({ kind: "set-object-store", state });
  return cluster.state;
}

test("warns about an object that is not found, and has jobs wait for it", () => {
  const view = withMissingObject(V1_LEVEL);

  const situation = { view, now: START, suspects: NO_SUSPECTS };
  const kinds = [missing, found].map((blob) => blobAvailability(situation, blob).kind);

  expect(objectStoreWarnings(view)).toEqual([expect.stringContaining("are not found")]);
  expect(kinds).toEqual(["away", "stored"]);
});

test("records no findings at the feature level of the previous release", () => {
  expect(objectStoreWarnings(withMissingObject(STORE_LEVEL))).toEqual([]);
});
