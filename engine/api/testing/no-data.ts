import { BlobFetcher } from "../../blobs/blob-fetcher.ts";
import { BlobInventory } from "../../blobs/blob-inventory.ts";
import { LegacyCopies } from "../../blobs/legacy/legacy-copies.ts";
import type { LocalData } from "../../blobs/local-data.ts";
import { NodeBlobStore } from "../../blobs/node-blob-store.ts";
import { ok } from "../../lib/result.ts";
import type { NodeId } from "../../model/ids.ts";
import { NULL_TASK_HOST } from "../../node/null-task-host.ts";
import type { BlobBytes, BlobLink } from "../../platform/blob-store.ts";

const NO_BYTES: BlobBytes = {
  excessBytes: 0,
  sizeOf: () => null,
  remove: () => true,
  read: async () => null,
  write: () => Promise.reject(new Error("this store takes nothing")),
  requireSpace: () => {},
  unbundle: async () => {},
  link: () => Promise.reject(new Error("this store takes nothing")),
  page: async () => ({ blobs: [], next: null }),
};

const NO_HOLDERS: BlobLink = { read: async (_source, { ranges }) => ok(ranges.map(() => null)) };

const ignore = (): void => {};

/** The store of a node that has no job data and can get none. */
export function noData(): LocalData {
  const nodeId = "n1" as NodeId;
  const access = { nodeId, bytes: NO_BYTES, link: NO_HOLDERS, onBadCopy: ignore };
  const others = { tasks: NULL_TASK_HOST, discard: ignore };
  const store = new NodeBlobStore({ ...access, ...others });
  const checker = { suspect: ignore, verify: (_ids: unknown, done: () => void) => done() };
  const fetching = {
    holder: nodeId,
    store,
    checker,
    relays: () => [],
    onMissing: ignore,
    onProgress: ignore,
  };
  const fetcher = new BlobFetcher(fetching);
  const inventory = new BlobInventory(store, ignore);
  return {
    ...access,
    keeper: { fetcher, inventory, noteUpload: ignore, syncSoon: ignore },
    stager: { stage: (request, done) => done({ kind: "ready", request, release: ignore }) },
    recentOutputs: store.recentOutputs,
    legacyCopies: new LegacyCopies("/nonexistent"),
  };
}
