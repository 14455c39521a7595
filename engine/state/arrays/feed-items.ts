import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { NEVER_RUN } from "../jobs/attempts/never-run.ts";
import type { LogCommand } from "../log-command.ts";
import { continueArray, hasElementsLeft } from "./arrays.ts";
import { ITEM_BUFFER } from "./item-buffer.ts";

export type FeedItems = {
  readonly kind: "feed-items";
  readonly jobId: JobId;
  /** The buffer's `nextOffset` when the leader read the items. */
  readonly fromOffset: number;
  readonly nextOffset: number;
  readonly nextIndex: number;
  /** Without those that a partial rerun leaves out. */
  readonly items: readonly string[];
  /** Why there are no items; empty if they were read. */
  readonly error: string;
};

export const FEED_ITEMS: LogCommand<FeedItems, "feedItems"> = {
  kind: "feed-items",
  level: STORE_LEVEL,
  describe: ({ jobId, items, error }) =>
    error === "" ? `feed ${items.length} items to ${jobId}` : `fail to feed items to ${jobId}`,
  apply: applyFeedItems,
};

/** Each offset counts once, so a repeated proposal, or one from a former leader, changes nothing. */
function applyFeedItems(applying: Applying, feed: FeedItems): Outcome {
  const { jobId, nextOffset, nextIndex, error } = feed;
  const job = applying.state.jobs.get(jobId);
  const buffer = applying.state.records(ITEM_BUFFER).get(jobId);
  if (job === undefined || buffer === undefined || !hasElementsLeft(job))
    return applying.done(true);
  if (buffer.nextOffset !== feed.fromOffset) return applying.done(true);
  if (error !== "") {
    const run = { ...(job.run ?? NEVER_RUN), detail: error };
    continueArray(applying, { ...job, reason: "not-started", run });
    return applying.done();
  }
  const first = job.links?.elements?.created ?? 0;
  const items = [...buffer.items.slice(first - buffer.first), ...feed.items];
  applying.put(ITEM_BUFFER, { id: jobId, first, items, nextOffset, nextIndex });
  continueArray(applying, job);
  return applying.done();
}
