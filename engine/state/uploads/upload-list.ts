import { addCount } from "../../lib/collections/add-count.ts";
import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import { type BlobId, blobHash, uploadBlob } from "../../model/blobs/blob-id.ts";
import { DIVIDED_UPLOADS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { blobIdField } from "../blobs/blob.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { list, number, word } from "../store/record-fields.ts";
import { indexedKind, recordKind } from "../store/record-kind.ts";

/**
 * The archives of a divided upload (ADR-0128). A spec names the list like any upload, but no blob has
 * its id: code that wants bytes or holders calls `archivesOf`.
 *
 * The archives of a list never change, and none of them is a list. A list expires like an upload.
 * An archive stays while any list has it, and is needed while any of its lists is.
 *
 * For example, job 1 has the list [A, B], and after an edit job 2 has [A, C]. When job 1 has finished,
 * a full store may give up B, but not A. When job 1 is deleted, its list expires, and then B.
 */
export type UploadList = RecordOf<typeof FIELDS>;

class ListIndex {
  readonly #byArchive = new Map<BlobId, Set<UploadList>>();
  readonly #listedCounts = new Map<string, number>();

  listsWith(archive: BlobId): IteratorObject<UploadList> {
    return (this.#byArchive.get(archive) ?? []).values();
  }

  /** The total length of the lists that a principal has sent. */
  listedCount(sender: string): number {
    return this.#listedCounts.get(sender) ?? 0;
  }

  note(before: UploadList | null, after: UploadList | null): void {
    if (before !== null) this.#count(before, -1);
    if (after !== null) this.#count(after, 1);
  }

  #count(record: UploadList, by: 1 | -1): void {
    const note = by === 1 ? addToSet : removeFromSet;
    for (const archive of record.archives) note(this.#byArchive, archive, record);
    for (const sender of record.senders)
      addCount(this.#listedCounts, sender, by * record.archives.length);
  }
}

const FIELDS = {
  id: blobIdField,
  /** In the order in which they are unpacked. */
  archives: list(blobIdField),
  /** The principals that have sent every archive, and so may name the list. */
  senders: list(word()),
  sentAt: number<UnixMillis>(),
};

export const UPLOAD_LIST = indexedKind(
  recordKind<UploadList>({
    name: "upload list",
    number: 73,
    level: DIVIDED_UPLOADS_LEVEL,
    deletion: "by-command",
    isRestored: true,
    fields: FIELDS,
  }),
  () => new ListIndex(),
);

/** Undefined if the upload is not divided. */
export const uploadList = (view: ClusterView, hash: string): UploadList | undefined =>
  view.records(UPLOAD_LIST).get(uploadBlob(hash));

/** The blobs that hold the upload with this hash. An empty hash has none. */
export const archivesOf = (view: ClusterView, hash: string): readonly BlobId[] =>
  hash === "" ? [] : (uploadList(view, hash)?.archives ?? [uploadBlob(hash)]);

/** The hashes of all blobs that hold these uploads. */
export const archiveHashes = (view: ClusterView, hashes: Iterable<string>): ReadonlySet<string> =>
  new Set(Iterator.from(hashes).flatMap((hash) => archivesOf(view, hash).map(blobHash)));
