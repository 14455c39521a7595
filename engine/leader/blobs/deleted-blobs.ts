import { assert } from "../../lib/assert.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import type { BlobOrders } from "../../model/blobs/blob-sync.ts";
import type { Index } from "../../model/ids.ts";

const REMEMBERED_MAX = 20_000;

/** The ids are copied into one string, so that they keep no pages of their records in use. */
type Deletion = { readonly ids: string; readonly count: number; readonly index: Index };

/** The blobs whose records were deleted recently, so that holders need not check all of theirs. */
export class DeletedBlobs {
  readonly #entries: Deletion[] = [];
  #count = 0;
  /** Every deletion after this index is in the list. */
  #completeAfter: Index;

  constructor(appliedIndex: Index) {
    this.#completeAfter = appliedIndex;
  }

  add(ids: readonly BlobId[], index: Index): void {
    this.#entries.push({ ids: ids.join(), count: ids.length, index });
    this.#count += ids.length;
    while (this.#count > REMEMBERED_MAX) {
      const oldest = this.#entries.shift();
      assert(oldest !== undefined, "the counted deletions are in the list");
      this.#count -= oldest.count;
      this.#completeAfter = oldest.index;
    }
  }

  after(seen: Index): Pick<BlobOrders, "deleted" | "hasGap"> {
    if (seen < this.#completeAfter) return { deleted: [], hasGap: true };
    const first = this.#entries.findLastIndex(({ index }) => index <= seen) + 1;
    const deleted = this.#entries.slice(first).flatMap(({ ids }) => ids.split(",") as BlobId[]);
    return { deleted, hasGap: false };
  }
}
