import { formatDuration } from "../../lib/time/format-duration.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { STORE_SHORTAGE, type StoreShortage } from "../../state/blobs/store-shortage.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { summarize } from "../../state/log-command.ts";

/** How long a deletion is reported. */
const RECENT_MILLIS = 24 * 3_600_000;
const WARNINGS_MAX = 5;
const MIB = 1024 * 1024;

/** The nodes on which a lack of space holds back jobs, or has recently cost data. */
export function shortageWarnings(view: ClusterView, now: UnixMillis): readonly string[] {
  const shortages = [...view.records(STORE_SHORTAGE).values()];
  const warnings = [
    ...shortages
      .filter(({ deletedAt }) => deletedAt > 0 && now - deletedAt < RECENT_MILLIS)
      .map((shortage) => deletionWarning(shortage, now)),
    ...shortages.filter(({ heldBack }) => heldBack.length > 0).map(heldBackWarning),
  ];
  const more = warnings.length - WARNINGS_MAX;
  if (more <= 0) return warnings;
  return [...warnings.slice(0, WARNINGS_MAX), `${more} more warnings about space for job data`];
}

function deletionWarning(shortage: StoreShortage, now: UnixMillis): string {
  const { id, deletedAt, deletedCount, deletedBytes } = shortage;
  const total = `${deletedCount} so far, ${Math.ceil(deletedBytes / MIB)} MiB`;
  return (
    `${id} deleted the last copy of job data before its retention time ` +
    `${formatDuration(now - deletedAt)} ago (${total}): raise its store-limit, free disk space ` +
    "or add object storage"
  );
}

function heldBackWarning({ id, heldBack }: StoreShortage): string {
  const users = summarize(heldBack, (principal) => principal.replace(/^user\//, ""));
  return `${id} holds back new jobs of ${users}: it is short of space for the files that their unfinished jobs need`;
}
