import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { admits } from "../../model/disk/new-artifacts.ts";
import type { StoreLimit } from "../../model/disk/store-items.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { BlobLifetime } from "../../state/blobs/blob-lifetime.ts";
import { sourceOf } from "../../state/jobs/job-source.ts";
import { jobOfBlob } from "./holdings.ts";
import { readStore, type StoreInput } from "./read-store.ts";

/** Those of the new artifacts that a store has no space for, and that no job waits for. */
export function unfittingArtifacts(
  input: StoreInput & StoreLimit,
  blobs: readonly BlobRecord[],
): readonly BlobRecord[] {
  const { view, now, finishing } = input;
  const lifetime = new BlobLifetime(view, now, finishing);
  const store = readStore(input);
  return blobs.filter((blob) => {
    const job = jobOfBlob(view, blob);
    if (job === undefined || lifetime.isNeeded(blob)) return false;
    const isKept = view.upward.keptTest(input, sourceOf(job))(job);
    const bytes = bytesOnDisk(blob.sizeBytes);
    return !admits(store, input, { id: blob.id, owner: job.principal, bytes, isKept });
  });
}
