import { inBatches } from "../lib/collections/in-batches.ts";
import { BadCopyError } from "../model/blobs/bad-copy-error.ts";
import type { BlobId } from "../model/blobs/blob-id.ts";
import type { StoredBlob } from "../model/blobs/blob-sync.ts";
import { READ_BYTES_MAX } from "../model/blobs/store-limits.ts";
import type { Transfer, TransferError } from "../platform/blob-store.ts";
import { CHUNK_BYTES, Download, type DownloadPorts } from "./download.ts";

/** Blobs per request. Their files are written and synced side by side. */
const BATCH_MAX = 64;

/**
 * Stores the blobs of one source, small ones in batches and large ones in chunks. Returns why some
 * are missing, or null. Stops at once if the source does not answer.
 */
export async function receiveBlobs(
  ports: DownloadPorts,
  transfer: Transfer,
): Promise<TransferError | null> {
  const badCopies: BlobId[] = [];
  let detail: string | null = null;
  const onError = (id: BlobId, error: Error): void => {
    if (error instanceof BadCopyError) badCopies.push(id);
    detail = `from ${transfer.source.nodeId}: ${error.message}`;
  };
  const fresh = transfer.blobs.filter(({ id }) => !ports.suspended?.has(id));
  await Promise.all(
    transfer.blobs.map(({ id }) =>
      ports.suspended
        ?.get(id)
        ?.resume(transfer)
        .catch((error) => onError(id, error)),
    ),
  );
  for (const batch of batchesOf(fresh)) {
    const ranges = batch.map((blob) => ({ id: blob.id, offset: 0, length: firstLength(blob) }));
    const read = await ports.link.read(transfer.source, { ...transfer, ranges });
    if (!read.ok) return { detail: read.error.message, badCopies };
    const writes = batch.map(async ({ id, sizeBytes }, at) => {
      const first = read.value[at];
      if (!first) return onError(id, new BadCopyError("it does not have the data"));
      await new Download(ports, id, transfer)
        .start({ data: first.data, sizeBytes: sizeBytes || first.sizeBytes })
        .catch((error) => onError(id, error));
    });
    await Promise.all(writes);
  }
  return detail === null ? null : { detail, badCopies };
}

const firstLength = ({ sizeBytes }: StoredBlob): number =>
  Math.min(sizeBytes || CHUNK_BYTES, CHUNK_BYTES);

const batchesOf = (blobs: readonly StoredBlob[]): Iterable<readonly StoredBlob[]> =>
  inBatches(blobs, { countMax: BATCH_MAX, bytesMax: READ_BYTES_MAX, bytesOf: firstLength });
