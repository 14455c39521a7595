import { expect, test } from "bun:test";
import { uploadBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { DIVIDED_UPLOADS_LEVEL } from "../../model/feature-level.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { planUpload, putUploadList } from "./upload-lists.ts";

const HASH = "a".repeat(64);
const PLAN = { totalBytes: 10, matchesDefinitions: true, matchesJobs: false, wholeHash: "" };

/** A server to which the caller has sent the archive. */
function serverAt(featureLevel: number, unpackedBytes = 10) {
  const node = new FakeNode();
  node.register(node.cluster.leader(), featureLevel);
  node.apply({ kind: "raise-feature-level", featureLevel });
  const uploads = {
    ...node.context.uploads,
    limitBytes: 10,
    has: async () => true,
    unpackedBytes: async () => unpackedBytes,
  };
  const context = { ...node.context, uploads };
  const plan = async () => planUpload(context, node.caller, PLAN);
  const put = async () => putUploadList(context, node.caller, { archives: [HASH] });
  return { node, plan: () => node.settle(plan()), put: () => node.settle(put()) };
}

test("nothing is divided while the cluster may have an earlier node", async () => {
  const { plan, put } = serverAt(DIVIDED_UPLOADS_LEVEL - 1);

  expect(await plan()).toMatchObject({ value: { mayDivide: false } });
  expect(await put()).toMatchObject({ error: { code: "refused" } });
});

test("a list is not accepted while an archive that was sent again is recorded as lost", async () => {
  const { node, put } = serverAt(DIVIDED_UPLOADS_LEVEL);
  const report = { kind: "record-blobs", ...noChanges(node.context.nodeId) } as const;
  const uploads = [{ id: uploadBlob(HASH), sizeBytes: 10 }];
  node.apply({ ...report, uploads });
  node.apply({ ...report, dropped: [uploadBlob(HASH)] });

  const early = await put();
  node.apply({ ...report, uploads });

  expect(early).toMatchObject({ error: { code: "unreachable" } });
  expect(await put()).toMatchObject({ ok: true });
});

test("a list is not accepted if its archives unpack to more than the limit", async () => {
  const { node, put } = serverAt(DIVIDED_UPLOADS_LEVEL, 11);
  const uploads = [{ id: uploadBlob(HASH), sizeBytes: 1 }];
  node.apply({ kind: "record-blobs", ...noChanges(node.context.nodeId), uploads });

  expect(await put()).toMatchObject({ error: { message: expect.stringContaining("unpacks") } });
});
