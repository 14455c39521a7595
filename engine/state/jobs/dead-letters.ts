import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import { evictOldest } from "../quotas/evict-oldest.ts";
import type { StoredJob } from "../store/state-store.ts";
import { DEAD_LETTER } from "./dead-letter.ts";

/** A job whose dead letter is dropped to make room stays as long as every other job. */
export const DEAD_LETTERS_MAX = 10_000;

export function addDeadLetter(applying: Applying, job: StoredJob): void {
  const { state, at } = applying;
  if (state.featureLevel < DEAD_LETTER.level) return;
  if (state.records(DEAD_LETTER).size >= DEAD_LETTERS_MAX)
    evictOldest(applying, DEAD_LETTER, ({ id }) => id);
  applying.put(DEAD_LETTER, { id: job.id, failedAt: at });
}

/** Somebody has seen to it. */
export const dropDeadLetter = (applying: Applying, id: JobId): void =>
  applying.remove(DEAD_LETTER, id);
