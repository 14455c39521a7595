import { expect, test } from "bun:test";
import { uploadBlob } from "../../model/blobs/blob-id.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { planUpload, putUploadList } from "./upload-lists.ts";

const HASH = "a".repeat(64);
const PLAN = { totalBytes: 10, matchesDefinitions: true, matchesJobs: false, wholeHash: "" };

/** A server to which the caller has sent the archive. */
function serverAt(unpackedBytes = 10) {
  const node = new FakeNode();
  node.register(node.cluster.leader());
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

test("a list is not accepted while an archive that was sent again is recorded as lost", async () => {
  const { node, put } = serverAt();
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
  const { node, put } = serverAt(11);
  const uploads = [{ id: uploadBlob(HASH), sizeBytes: 1 }];
  node.apply({ kind: "record-blobs", ...noChanges(node.context.nodeId), uploads });

  expect(await put()).toMatchObject({ error: { message: expect.stringContaining("unpacks") } });
});
