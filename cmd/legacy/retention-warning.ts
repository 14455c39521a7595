import type { Node } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/time/format-duration.ts";
import { hasPublished, longestKeepMillis } from "../../engine/model/node/server-settings.ts";

/** At an earlier level, the longest `keep-jobs` leaves with its server. Empty if it stays. */
export function retentionWarning(
  nodes: readonly Pick<Node, "id" | "roles" | "labels">[],
  nodeId: string,
): string {
  const before = longestKeepMillis(nodes.filter(hasPublished));
  const after = longestKeepMillis(nodes.filter(({ id }) => id !== nodeId));
  if (after >= before) return "";
  const change = `keep-jobs falls from ${formatDuration(before)} to ${formatDuration(after)}`;
  return `! without ${nodeId}, ${change}, and older jobs are deleted; to keep them, set it on another server now\n`;
}
