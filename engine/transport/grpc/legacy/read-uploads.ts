import { type ServiceError, status } from "@grpc/grpc-js";
import { ok, type Result } from "../../../lib/result.ts";
import { blobHash, isUpload } from "../../../model/blobs/blob-id.ts";
import type { BlobRange, BlobSlice } from "../../../platform/blob-store.ts";
import type { BlobPart } from "../../../platform/result-reader.ts";
import type { ConnectFailure } from "../node-channels.ts";

type Failure = ServiceError | ConnectFailure;
type ReadUpload = (request: {
  readonly hash: string;
  readonly offset: number;
}) => Promise<Result<BlobPart, Failure>>;

/** A server below feature level 6 has only uploads. */
export async function readUploads(
  ranges: readonly BlobRange[],
  readUpload: ReadUpload,
): Promise<Result<readonly (BlobSlice | null)[], Failure>> {
  const slices: (BlobSlice | null)[] = [];
  for (const { id, offset, length } of ranges) {
    const read = isUpload(id) ? await readUpload({ hash: blobHash(id), offset }) : null;
    if (read?.ok === false && !isNotFound(read.error)) return read;
    const { totalBytes: sizeBytes = 0, data = null } = read?.ok ? read.value : {};
    slices.push(data && { sizeBytes, data: data.subarray(0, length) });
  }
  return ok(slices);
}

const isNotFound = (failure: Failure): boolean =>
  typeof failure !== "string" && failure.code === status.NOT_FOUND;
