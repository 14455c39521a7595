import type { BlobId } from "../../model/blobs/blob-id.ts";
import type { BlobOrders } from "../../model/blobs/blob-sync.ts";
import type { Index } from "../../model/ids.ts";

const REMEMBERED_MAX = 20_000;

/** The blobs whose records were deleted recently, so that holders need not check all of theirs. */
export class DeletedBlobs {
  #entries: { readonly id: BlobId; readonly index: Index }[] = [];
  /** Every deletion after this index is in the list. */
  #completeAfter: Index;

  constructor(appliedIndex: Index) {
    this.#completeAfter = appliedIndex;
  }

  add(id: BlobId, index: Index): void {
    this.#entries.push({ id, index });
    if (this.#entries.length <= REMEMBERED_MAX) return;
    const forgotten = this.#entries.splice(0, REMEMBERED_MAX / 2);
    this.#completeAfter = forgotten.at(-1)?.index ?? index;
  }

  after(seen: Index): Pick<BlobOrders, "deleted" | "hasGap"> {
    if (seen < this.#completeAfter) return { deleted: [], hasGap: true };
    const first = this.#entries.findLastIndex(({ index }) => index <= seen) + 1;
    return { deleted: this.#entries.slice(first).map(({ id }) => id), hasGap: false };
  }
}
