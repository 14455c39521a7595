import { formatDuration } from "../../lib/time/format-duration.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { failingReceivers } from "../../state/notifications/failing-receiver.ts";

const WARNINGS_MAX = 5;

/** One sentence for each receiver whose last delivery failed. Only a reply is confidential. */
export function deliveryWarnings(
  view: ClusterView,
  now: UnixMillis,
  withReplies: boolean,
): readonly string[] {
  const failing = failingReceivers(view, now);
  const warnings = failing.slice(0, WARNINGS_MAX).map((receiver) => {
    const { owner, host, problem, reply, failedAt, dropped } = receiver;
    const age = formatDuration(Math.max(1, Math.round((now - failedAt) / 1000)) * 1000);
    const lost = dropped === 0 ? "" : `; ${dropped} dropped`;
    const quote = withReplies && reply ? `; its reply: ${reply}` : "";
    return `a notification of ${owner} to ${host} failed ${age} ago: ${problem}${lost}${quote}`;
  });
  const more = failing.length - warnings.length;
  return more === 0 ? warnings : [...warnings, `notifications to ${more} more receivers failed`];
}
