import type { BlobId } from "../../model/blobs/blob-id.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { SortedChunks } from "../../state/store/sorted-chunks.ts";

type Entry = { readonly blob: BlobRecord; readonly createdAt: number; readonly fence: number };

export function createdAt(view: ClusterView, { attemptId, sentAt }: BlobRecord): number {
  const attempt = attemptId === "" ? undefined : view.attempt(attemptId);
  // An attempt's data may be recorded just before its end is.
  return attempt === undefined ? sentAt : (attempt.finishedAt ?? view.appliedAt);
}

/**
 * Blobs in the order in which their data was created. A copy, a move or an excerpt reaches a node
 * later than newer data, so the order of arrival would not do. Mutable.
 */
export class BlobsByAge {
  readonly #entries = new Map<BlobId, Entry>();
  readonly #sorted = new SortedChunks<Entry>(
    (a, b) =>
      a.createdAt - b.createdAt ||
      a.fence - b.fence ||
      Number(a.blob.id > b.blob.id) - Number(a.blob.id < b.blob.id),
  );

  get size(): number {
    return this.#entries.size;
  }

  get(id: BlobId): BlobRecord | undefined {
    return this.#entries.get(id)?.blob;
  }

  has(id: BlobId): boolean {
    return this.#entries.has(id);
  }

  /** Oldest first. The set must not change during the iteration. */
  *values(): Generator<BlobRecord> {
    for (const { blob } of this.#sorted) yield blob;
  }

  newest(): BlobRecord | undefined {
    return this.#sorted.fromEnd(0)?.blob;
  }

  put(view: ClusterView, blob: BlobRecord): void {
    this.delete(blob.id);
    const attempt = blob.attemptId === "" ? undefined : view.attempt(blob.attemptId);
    const entry = { blob, createdAt: createdAt(view, blob), fence: attempt?.fence ?? 0 };
    this.#entries.set(blob.id, entry);
    this.#sorted.insert(entry);
  }

  delete(id: BlobId): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    this.#entries.delete(id);
    this.#sorted.remove(entry);
  }
}
