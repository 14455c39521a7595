import { type BlobId, uploadBlob } from "../../model/blobs/blob-id.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { blobsOfRecord } from "../uploads/pinned-uploads.ts";

/** The uploads that a job with this spec refers to: its directory, and the items of its array. */
export const uploadsOfRecord = (spec: SpecRecord): readonly BlobId[] =>
  blobsOfRecord(spec).map(uploadBlob);
