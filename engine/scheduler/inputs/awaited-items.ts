import { uploadBlob } from "../../model/blobs/blob-id.ts";
import { hasElementsLeft } from "../../state/arrays/arrays.ts";
import { ITEM_BUFFER } from "../../state/arrays/item-buffer.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { blobAvailability, type Situation } from "./availability.ts";

/** Why an array that has used up its buffered items gets no more. Null if it does, or needs none. */
export function awaitedItems(situation: Situation, job: Job): string | null {
  const { view } = situation;
  const buffer = view.records(ITEM_BUFFER).get(job.id);
  if (buffer === undefined || !hasElementsLeft(job)) return null;
  if ((job.links?.elements?.created ?? 0) < buffer.first + buffer.items.length) return null;
  const blob = view.records(BLOB).get(uploadBlob(specOf(job.spec).array?.itemsHash ?? ""));
  const availability = blob && blobAvailability(situation, blob);
  if (availability?.kind === "stored") return null;
  return availability?.kind === "away"
    ? `waits for node ${availability.holders.join(" or ")}, which has its list of items`
    : "waits for its list of items, which no node has reported; it fails after its start_timeout";
}
