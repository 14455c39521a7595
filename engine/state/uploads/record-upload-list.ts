import type { BlobId } from "../../model/blobs/blob-id.ts";
import { DIVIDED_UPLOADS_LEVEL } from "../../model/feature-level.ts";
import { isFull, LIMITS } from "../../model/limits.ts";
import type { Applying } from "../applying.ts";
import { parseBlobId } from "../blobs/record-blobs.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { UPLOAD_LIST } from "./upload-list.ts";

/** The API has derived `id` from the archives, and has checked that the principal sent them. */
type RecordUploadList = {
  readonly kind: "record-upload-list";
  readonly id: BlobId;
  readonly archives: readonly BlobId[];
};

export const RECORD_UPLOAD_LIST: LogCommand<RecordUploadList, "recordUploadList"> = {
  kind: "record-upload-list",
  level: DIVIDED_UPLOADS_LEVEL,
  decode: ({ id, archives }) => ({
    kind: "record-upload-list",
    id: parseBlobId(id),
    archives: archives.map(parseBlobId),
  }),
  describe: ({ archives }) => `record the archives of an upload: ${archives.length}`,
  apply: applyRecordUploadList,
};

function applyRecordUploadList(applying: Applying, { id, archives }: RecordUploadList): Outcome {
  const { state, principal, at: sentAt } = applying;
  const known = state.records(UPLOAD_LIST).get(id);
  const count = state.index(UPLOAD_LIST).listedCount(principal) + archives.length;
  if (!known?.senders.includes(principal) && isFull("listedArchives", count - 1)) {
    const limit = LIMITS.listedArchives;
    return applying.reject({ kind: "too-many-archives", limit });
  }
  const senders = [...new Set(known?.senders).add(principal)];
  applying.put(UPLOAD_LIST, { id, archives, senders, sentAt });
  return applying.done();
}
