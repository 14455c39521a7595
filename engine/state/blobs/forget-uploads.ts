import type { BlobId } from "../../model/blobs/blob-id.ts";
import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { UPLOAD_LIST } from "../uploads/upload-list.ts";
import { BLOB } from "./blob.ts";
import { BlobLifetime } from "./blob-lifetime.ts";
import { parseBlobId } from "./record-blobs.ts";

type ForgetUploads = { readonly kind: "forget-uploads"; readonly ids: readonly BlobId[] };

export const FORGET_UPLOADS: LogCommand<ForgetUploads, "forgetUploads"> = {
  kind: "forget-uploads",
  level: STORE_LEVEL,
  decode: ({ ids }) => ({ kind: "forget-uploads", ids: ids.map(parseBlobId) }),
  describe: ({ ids }) => `delete unused uploads: ${ids.length}`,
  apply: applyForgetUploads,
};

/** Checks each upload again: it may have been sent or named since the proposal. */
function applyForgetUploads(applying: Applying, { ids }: ForgetUploads): Outcome {
  const { state, at } = applying;
  const lifetime = new BlobLifetime(state, at);
  for (const id of ids) {
    const list = state.records(UPLOAD_LIST).get(id);
    if (list !== undefined && lifetime.isExpired(list)) applying.remove(UPLOAD_LIST, id);
    const blob = state.records(BLOB).get(id);
    if (blob?.content === "upload" && lifetime.isExpired(blob)) applying.remove(BLOB, id);
  }
  return applying.done();
}
