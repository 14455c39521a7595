import type { ObjectBlobStore } from "../../blobs/object-store/object-blob-store.ts";
import { type BlobId, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { holdersOf, isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { StoreContext } from "./store-context.ts";

/**
 * The blobs that the cluster's directory lacks. A wrong setting looks like the loss of objects, so
 * an object that is not found stays recorded unless a node can supply it again.
 */
export class AwaitedObjects {
  readonly #replica: StoreContext["replica"];
  readonly #store: ObjectBlobStore;
  readonly #ids = new Set<BlobId>();

  /** The store must be loaded. */
  constructor(replica: StoreContext["replica"], store: ObjectBlobStore) {
    this.#replica = replica;
    this.#store = store;
    const { view } = replica;
    for (const blob of view.records(BLOB).values()) {
      if (!store.isStored(blob.id) && holdersOf(view, blob).length > 0) this.#ids.add(blob.id);
    }
  }

  /** Until then, a former location may have the last copy of a blob. */
  get isEmpty(): boolean {
    return this.#records().length === 0;
  }

  /** The shortest time between two passes over them: 10 seconds for 100,000. */
  get reviewMillis(): number {
    return this.#ids.size / 10;
  }

  add(id: BlobId): void {
    this.#ids.add(id);
  }

  /** The blobs that are recorded in object storage, and were found in no location. */
  missing(): readonly BlobRecord[] {
    return this.#records().filter(
      ({ id, holders }) => holders.includes(OBJECT_STORE) && this.#store.sizeOf(id) === null,
    );
  }

  /** Whether a reachable node can supply the blob again. */
  isOnNode(id: BlobId): boolean {
    const { view } = this.#replica;
    const holders = view.records(BLOB).get(id)?.holders ?? [];
    return holders.some((holder) => holder !== OBJECT_STORE && isReachable(view, holder));
  }

  #records(): readonly BlobRecord[] {
    const records = this.#replica.view.records(BLOB);
    for (const id of this.#ids) {
      if (!records.has(id) || this.#store.isStored(id)) this.#ids.delete(id);
    }
    return [...this.#ids].flatMap((id) => records.get(id) ?? []);
  }
}
