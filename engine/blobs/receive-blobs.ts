import { BadCopyError } from "../model/blobs/bad-copy-error.ts";
import type { BlobId } from "../model/blobs/blob-id.ts";
import type { StoredBlob } from "../model/blobs/blob-sync.ts";
import { READ_BYTES_MAX } from "../model/blobs/store-limits.ts";
import type {
  BlobBytes,
  BlobLink,
  BlobSlice,
  Transfer,
  TransferError,
} from "../platform/blob-store.ts";

const CHUNK_BYTES = READ_BYTES_MAX / 2;
/** Blobs per request. Their files are written and synced side by side. */
const BATCH_MAX = 64;

type Ports = { readonly bytes: Pick<BlobBytes, "write">; readonly link: BlobLink };

/**
 * Stores the blobs of one source, small ones in batches and large ones in chunks. Returns why some
 * are missing, or null. Stops at once if the source does not answer.
 */
export async function receiveBlobs(
  ports: Ports,
  transfer: Transfer,
): Promise<TransferError | null> {
  const badCopies: BlobId[] = [];
  let detail: string | null = null;
  for (const batch of batchesOf(transfer.blobs)) {
    const ranges = batch.map((blob) => ({ id: blob.id, offset: 0, length: firstLength(blob) }));
    const read = await ports.link.read(transfer.source, { ...transfer, ranges });
    if (!read.ok) return { detail: read.error.message, badCopies };
    const writes = batch.map(async (blob, at) => {
      const first = read.value[at];
      try {
        if (!first) throw new BadCopyError("it does not have the data");
        await ports.bytes.write(downloadChunks(ports, { transfer, blob, first }), blob.id);
      } catch (error) {
        if (error instanceof BadCopyError) badCopies.push(blob.id);
        detail = `from ${transfer.source.nodeId}: ${(error as Error).message}`;
      }
    });
    await Promise.all(writes);
  }
  return detail === null ? null : { detail, badCopies };
}

const firstLength = ({ sizeBytes }: StoredBlob): number =>
  Math.min(sizeBytes || CHUNK_BYTES, CHUNK_BYTES);

function* batchesOf(blobs: readonly StoredBlob[]): Generator<readonly StoredBlob[]> {
  let batch: StoredBlob[] = [];
  let bytes = 0;
  for (const blob of blobs) {
    if (batch.length === BATCH_MAX || bytes + firstLength(blob) > READ_BYTES_MAX) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(blob);
    bytes += firstLength(blob);
  }
  if (batch.length > 0) yield batch;
}

type Download = {
  readonly transfer: Transfer;
  readonly blob: StoredBlob;
  readonly first: BlobSlice;
};

/** Requests the next chunk while the previous one is written. */
async function* downloadChunks({ link }: Ports, { transfer, blob, first }: Download) {
  const sizeBytes = blob.sizeBytes || first.sizeBytes;
  let { data } = first;
  for (let offset = data.length; offset < sizeBytes; offset += data.length) {
    const ranges = [{ id: blob.id, offset, length: CHUNK_BYTES }];
    const reading = link.read(transfer.source, { ...transfer, ranges });
    yield data;
    const read = await reading;
    if (!read.ok) throw new Error(read.error.message);
    data = read.value[0]?.data ?? new Uint8Array();
    if (data.length === 0) throw new BadCopyError("its copy is truncated");
  }
  yield data;
}
