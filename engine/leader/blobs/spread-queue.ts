import type { BlobId, Holder } from "../../model/blobs/blob-id.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { sourceName, sourceOf } from "../../state/jobs/job-source.ts";
import type { RetentionInput } from "../../state/jobs/retention.ts";
import { jobOfBlob } from "./holdings.ts";

/** Blobs of each tier that are examined for one report. */
const OFFERED_AT_ONCE = 1_000;

type Tier = { readonly ids: Set<BlobId>; readonly cursors: Map<Holder, Iterator<BlobId>> };

/**
 * The blobs that have two copies, both on one machine. After a cluster has grown, that is all of its
 * data, and a smaller server never has space for it. These blobs therefore wait apart from those
 * with one copy, and each holder continues where its last report stopped.
 */
export class SpreadQueue {
  /** Uploads and the files of schedules, which must not wait behind old output. */
  readonly #urgent: Tier = { ids: new Set(), cursors: new Map() };
  readonly #ordinary: Tier = { ids: new Set(), cursors: new Map() };

  add(view: ClusterView, blob: BlobRecord): void {
    const isOfSchedule = blob.content === "files" && Boolean(jobOfBlob(view, blob)?.scheduled);
    const tier = blob.content === "upload" || isOfSchedule ? this.#urgent : this.#ordinary;
    tier.ids.add(blob.id);
  }

  has(id: BlobId): boolean {
    return this.#urgent.ids.has(id) || this.#ordinary.ids.has(id);
  }

  delete(id: BlobId): void {
    this.#urgent.ids.delete(id);
    this.#ordinary.ids.delete(id);
  }

  *offerTo(view: ClusterView, holder: Holder): Generator<BlobRecord> {
    for (const { ids, cursors } of [this.#urgent, this.#ordinary]) {
      const cursor = cursors.getOrInsertComputed(holder, () => ids.values());
      for (let left = OFFERED_AT_ONCE; left > 0; left--) {
        const next = cursor.next();
        if (next.done === true) {
          cursors.delete(holder);
          break;
        }
        const blob = view.records(BLOB).get(next.value);
        if (blob !== undefined) yield blob;
      }
    }
  }
}

/** Tests for the files of kept runs. Valid until the state changes. */
export function keptFilesTest(input: RetentionInput): (blob: BlobRecord) => boolean {
  const tests = new Map<string, (job: Job) => boolean>();
  return (blob) => {
    const job = blob.content === "files" ? jobOfBlob(input.view, blob) : undefined;
    if (job === undefined) return false;
    const source = sourceOf(job);
    return tests.getOrInsertComputed(sourceName(source), () =>
      input.view.upward.keptTest(input, source),
    )(job);
  };
}
