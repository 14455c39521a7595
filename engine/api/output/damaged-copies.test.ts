import { expect, test } from "bun:test";
import { unpackFiles } from "../../blobs/formats/files-pack.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok } from "../../lib/result.ts";
import { noChanges } from "../../model/blobs/blob-sync.ts";
import { failWith } from "../../model/error-code.ts";
import type { BlobLink } from "../../platform/blob-store.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { blobId, StoredData } from "../../state/testing/stored-data.ts";
import { node } from "../../state/testing/test-cluster.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { noData } from "../testing/no-data.ts";
import { fromStore } from "./output-holders.ts";

const PACK = { id: blobId(1), sizeBytes: 100, content: "files" } as const;
const REPLIES = {
  damaged: ok([{ sizeBytes: PACK.sizeBytes, data: Buffer.alloc(PACK.sizeBytes) }]),
  missing: ok([null]),
  down: failWith("unreachable", "it is down", ""),
};

test.each([
  ["damaged", "damaged", 0],
  ["down", "damaged", 1_000],
  ["damaged", "down", 1_000],
  ["missing", "damaged", 1_000],
] as const)(
  "with copies that are %s and %s, the retry time is %i",
  async (first, second, retryAfterMillis) => {
    const cluster = new StoredData();
    cluster.start(1);
    cluster.finish(1, 0);
    const sealed = [{ attemptId: cluster.newest(1).id, blobs: [PACK] }];
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
    cluster.run({ kind: "record-blobs", ...noChanges(node(2)), added: [PACK.id] });
    const blob = cluster.state.records(BLOB).get(PACK.id);
    assert(blob?.holders.length === 2, "two nodes have a copy");
    const link: BlobLink = {
      read: async ({ nodeId }) => REPLIES[nodeId === node(1) ? first : second],
    };
    const readBarrier = (done: (result: unknown) => void): void => done(err("no-leader"));
    const context = {
      replica: { view: cluster.state, readBarrier },
      platform: { clock: { monotonicMillis: () => 0 } },
      data: { ...noData(), nodeId: node(3), link },
    } as unknown as ApiContext;

    const read = fromStore(context, blob, {
      read: (pack) => unpackFiles(pack, { path: "", list: false }),
    });

    expect(await Array.fromAsync(read)).toMatchObject([
      err({ code: "unreachable", retryAfterMillis }),
    ]);
  },
);
