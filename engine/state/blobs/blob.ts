import {
  type BlobId,
  blobHash,
  type Holder,
  isUpload,
  packBlob,
  uploadBlob,
} from "../../model/blobs/blob-id.ts";
import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { AttemptId, NodeId, UnixMillis } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { choice, type Field, flag, list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** An upload, or the output or files of one attempt. */
export type BlobRecord = RecordOf<typeof FIELDS>;

/** 33 bytes in a snapshot. */
export const blobIdField: Field<BlobId> = {
  ...text<BlobId>(),
  write(writer, id) {
    writer.flag(isUpload(id));
    writer.bytes(Buffer.from(blobHash(id), "hex"));
  },
  read: (reader) =>
    (reader.flag() ? uploadBlob : packBlob)(Buffer.from(reader.bytes()).toString("hex")),
};

const FIELDS = {
  id: blobIdField,
  content: choice({ upload: 0, output: 1, excerpt: 2, files: 3 }),
  /** Empty for an upload. A pack contains its attempt's id, so no two attempts share one. */
  attemptId: text<AttemptId | "">(),
  /** 0 = the attempt left no files, and nothing is stored. */
  sizeBytes: number(),
  /** May name nodes that have left the cluster. */
  holders: list(word<Holder>()),
  /** A holder gave up its copy for lack of space, so no new copy is made. */
  isTrimmed: flag(),
  /** When an upload was last sent; otherwise 0. */
  sentAt: number<UnixMillis>(),
};

export const BLOB = recordKind<BlobRecord>({
  name: "blob",
  number: 70,
  level: STORE_LEVEL,
  deletion: "by-command",
  // The nodes of a restored cluster have none of them; `restoreObjects` keeps the others.
  isRestored: false,
  fields: FIELDS,
});

/** A finished attempt whose output or files are still only with the task host of its node. */
export type Unsealed = {
  readonly id: AttemptId;
  readonly nodeId: NodeId;
  /** When the attempt finished, or its sealing last advanced. */
  readonly since: UnixMillis;
};

export const UNSEALED = recordKind<Unsealed>({
  name: "unsealed",
  number: 71,
  level: STORE_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: { id: text(), nodeId: word(), since: number() },
});
