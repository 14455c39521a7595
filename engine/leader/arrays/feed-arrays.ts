import { err, type Result } from "../../lib/result.ts";
import type { JobId } from "../../model/ids.ts";
import { arraySize, hasElementsLeft } from "../../state/arrays/arrays.ts";
import { ITEM_BUFFER, type ItemBuffer } from "../../state/arrays/item-buffer.ts";
import { activeMillis } from "../../state/cluster/pause.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Leadership } from "../leadership.ts";
import { type NextItems, nextItems } from "./next-items.ts";

/** A buffer is refilled when it has fewer items and characters left than this. */
const LOW_ITEMS = 512;
const LOW_LENGTH = 64 * 1024;
/** Per user, so that a blob on an unresponsive node does not delay the arrays of other users. */
const FEEDS_PER_USER_MAX = 4;

/**
 * Keeps the item buffer of each array with `items_hash` filled. The position in the blob is part of
 * the buffer, so a new leader continues there. An unavailable blob is waited for until the array's
 * start timeout.
 */
export class FeedArrays {
  readonly #leadership: Leadership;
  /** The owners of the arrays that are being read or proposed, or that wait for a retry. */
  readonly #busy = new Map<JobId, string>();
  #isCheckDue = false;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  /** Call at the start of the term and whenever the state has changed. */
  checkSoon(): void {
    const { view } = this.#leadership.options.replica;
    if (this.#isCheckDue || view.records(ITEM_BUFFER).size === 0) return;
    this.#isCheckDue = true;
    this.#leadership.soon(() => {
      this.#isCheckDue = false;
      this.#check();
    });
  }

  #check(): void {
    const { replica } = this.#leadership.options;
    for (const buffer of replica.view.records(ITEM_BUFFER).values()) {
      const job = this.#busy.has(buffer.id) ? undefined : replica.view.jobs.get(buffer.id);
      if (job === undefined || !needsItems(job, buffer)) continue;
      const feeds = [...this.#busy.values()].filter((owner) => owner === job.principal);
      if (feeds.length >= FEEDS_PER_USER_MAX) continue;
      this.#busy.set(job.id, job.principal);
      this.#read(job, buffer, replica.time());
    }
  }

  #read(job: Job, buffer: ItemBuffer, since: number): void {
    const { replica, results, settings } = this.#leadership.options;
    const { array, startTimeoutMillis } = specOf(job.spec);
    if (array?.itemsHash === undefined) return;
    results.readBlob({ hash: array.itemsHash, offset: buffer.nextOffset }, (part) => {
      if (this.#leadership.hasEnded) return;
      const isWanted = replica.view.records(ITEM_BUFFER).has(job.id);
      const isOverdue = activeMillis(replica.view, since, replica.time()) >= startTimeoutMillis;
      if (part.ok) this.#propose(buffer, nextItems(part.value, buffer, array));
      else if (!isWanted) this.#release(buffer);
      else if (isOverdue) this.#propose(buffer, err(`is lost: ${part.error}`));
      else this.#leadership.after(settings.watchMillis, () => this.#read(job, buffer, since));
    });
  }

  #propose(buffer: ItemBuffer, next: Result<NextItems, string>): void {
    const { id: jobId, nextOffset: fromOffset } = buffer;
    const outcome = next.ok
      ? { ...next.value, error: "" }
      : { items: [], nextOffset: 0, nextIndex: 0, error: `the list of items ${next.error}` };
    this.#leadership.propose({ kind: "feed-items", jobId, fromOffset, ...outcome }, (proposed) => {
      const delayMillis = proposed.ok ? 0 : this.#leadership.options.settings.planRetryMillis;
      this.#leadership.after(delayMillis, () => this.#release(buffer));
    });
  }

  #release({ id }: ItemBuffer): void {
    this.#busy.delete(id);
    this.checkSoon();
  }
}

function needsItems(job: Job, { first, items }: ItemBuffer): boolean {
  const used = (job.links?.elements?.created ?? 0) - first;
  if (items.length - used >= LOW_ITEMS || !hasElementsLeft(job)) return false;
  const { array } = specOf(job.spec);
  if (array === null || first + items.length >= arraySize(array)) return false;
  return items.slice(used).reduce((length, item) => length + item.length, 0) < LOW_LENGTH;
}
