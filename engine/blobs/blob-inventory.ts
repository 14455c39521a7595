import type { BlobId } from "../model/blobs/blob-id.ts";
import { REPORTED_MAX, type StoredBlob } from "../model/blobs/blob-sync.ts";
import type { KeptBlobs } from "../platform/blob-store.ts";

/** Which local blobs are in use, and which the leader should be asked about. */
export class BlobInventory {
  readonly #store: KeptBlobs;
  readonly #onUnchecked: () => void;
  readonly #pins = new Map<BlobId, number>();
  readonly #unchecked = new Set<BlobId>();
  /** Blobs that this node has without being their holder. They are checked again periodically. */
  readonly #extras = new Set<BlobId>();
  /** The next page of a check of all blobs; null if none is in progress. */
  #cursor: string | null = null;
  #isListing = false;
  #isRestartDue = false;

  constructor(store: KeptBlobs, onUnchecked: () => void) {
    this.#store = store;
    this.#onUnchecked = onUnchecked;
  }

  get hasUnchecked(): boolean {
    return this.#unchecked.size > 0;
  }

  /** Keeps the blobs from being removed until the returned function is called. */
  pin(ids: readonly BlobId[]): () => void {
    for (const id of ids) this.#pins.set(id, (this.#pins.get(id) ?? 0) + 1);
    return () => {
      for (const id of ids) {
        const count = (this.#pins.get(id) ?? 1) - 1;
        if (count === 0) this.#pins.delete(id);
        else this.#pins.set(id, count);
      }
    };
  }

  /** Carries out the leader's order, or defers it to a later check. */
  remove(id: BlobId): void {
    if (this.#pins.has(id) || !this.#store.remove(id)) this.#extras.add(id);
  }

  check(ids: Iterable<BlobId>): void {
    for (const id of ids) this.#unchecked.add(id);
  }

  checkLater(ids: Iterable<BlobId>): void {
    for (const id of ids) this.#extras.add(id);
  }

  checkExtras(): void {
    this.check(this.#extras);
    this.#extras.clear();
  }

  checkAll(): void {
    if (this.#cursor === null) this.#cursor = "";
    else this.#isRestartDue = true;
    this.#list();
  }

  takeChecks(): readonly StoredBlob[] {
    const checks: StoredBlob[] = [];
    for (const id of this.#unchecked) {
      if (checks.length === REPORTED_MAX) break;
      this.#unchecked.delete(id);
      const sizeBytes = this.#store.sizeOf(id);
      if (sizeBytes !== null) checks.push({ id, sizeBytes });
    }
    this.#list();
    return checks;
  }

  /** One page at a time, so that memory does not grow with the store. */
  #list(): void {
    if (this.#cursor === null || this.#isListing || this.#unchecked.size >= REPORTED_MAX) return;
    this.#isListing = true;
    this.#store.list(this.#cursor, (page) => {
      this.#isListing = false;
      // The next report tries again.
      if (!page.ok) return;
      this.#cursor = page.value.next ?? (this.#isRestartDue ? "" : null);
      if (page.value.next === null) this.#isRestartDue = false;
      this.check(page.value.blobs.map(({ id }) => id));
      if (this.hasUnchecked) this.#onUnchecked();
      this.#list();
    });
  }
}
