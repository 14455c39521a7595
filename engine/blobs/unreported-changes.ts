import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import {
  type BlobChanges,
  REPORTED_MAX,
  type SealedAttempt,
  type StoredBlob,
} from "../model/blobs/blob-sync.ts";
import type { AttemptId } from "../model/ids.ts";

/** A change with what to do once it is committed. */
type Entry<T> = { readonly value: T; readonly onCommitted: () => void };

type Lists = {
  readonly sealed: Entry<SealedAttempt>[];
  readonly uploads: Entry<StoredBlob>[];
  readonly added: Entry<BlobId>[];
  readonly dropped: Entry<BlobId>[];
  readonly trimmed: Entry<BlobId>[];
};

/** The changes of a store that the leader has not confirmed. Each is reported until it is. */
export class UnreportedChanges {
  readonly #lists: Lists = { sealed: [], uploads: [], added: [], dropped: [], trimmed: [] };
  /** Reported only once, and never a reason for an earlier report. */
  readonly #progress = new Map<AttemptId, string>();

  get isEmpty(): boolean {
    return Object.values(this.#lists).every(({ length }) => length === 0);
  }

  add<Name extends keyof Lists>(
    name: Name,
    value: Lists[Name][number]["value"],
    onCommitted: () => void = () => {},
  ): void {
    // The compiler cannot relate the list to the value.
    (this.#lists[name] as Entry<unknown>[]).push({ value, onCommitted });
  }

  setProgress(attemptId: AttemptId, detail: string | null): void {
    if (detail === null) this.#progress.delete(attemptId);
    else if (this.#progress.size < REPORTED_MAX) this.#progress.set(attemptId, detail);
  }

  /**
   * The oldest changes, and the function to call when they are committed. `has` decides between a
   * blob's addition and its loss, whose order a report does not keep.
   */
  take(holder: Holder, has: (id: BlobId) => boolean): [BlobChanges, () => void] {
    const { sealed, uploads, added, dropped, trimmed } = this.#lists;
    const first = <T>(list: readonly Entry<T>[]) =>
      list.slice(0, REPORTED_MAX).map(({ value }) => value);
    const counts = Object.values(this.#lists).map((list) => ({
      list,
      count: Math.min(list.length, REPORTED_MAX),
    }));
    const changes = {
      holder,
      sealed: first(sealed),
      uploads: first(uploads).filter(({ id }) => has(id)),
      added: first(added).filter(has),
      dropped: first(dropped).filter((id) => !has(id)),
      trimmed: first(trimmed),
      progress: [...this.#progress].map(([attemptId, detail]) => ({ attemptId, detail })),
    };
    this.#progress.clear();
    const confirm = (): void => {
      const entries = counts.flatMap(({ list, count }): Entry<unknown>[] => list.splice(0, count));
      for (const { onCommitted } of entries) onCommitted();
    };
    return [changes, confirm];
  }
}
