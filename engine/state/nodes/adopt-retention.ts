import type { NodeLabels } from "../../model/constraints.ts";
import { MACHINES_LEVEL } from "../../model/feature-level.ts";
import { NOBODY } from "../../model/ids.ts";
import { publishedKeepMillis } from "../../model/node/server-settings.ts";
import type { Applying } from "../applying.ts";
import type { NodeRecord } from "../cluster-state.ts";

/**
 * Passes the `keep-jobs` of a removed server on to the others, if it was the longest (ADR-0124).
 *
 * Invariants: only a user's change of the setting shortens the period. A server gives up an adopted
 * period when it publishes another value than before.
 *
 * Example: n1 has 365d, and the standby a has 7d. n1 is lost, and the recovery on a removes it.
 * Jobs are still kept for 365 days, also after a restart. When a is given 30d, that applies.
 */
export function adoptRetention(applying: Applying, removed: readonly NodeRecord[]): void {
  if (applying.state.featureLevel < MACHINES_LEVEL) return;
  const servers = [...applying.state.commonNodes.values()].filter(isServer);
  const adoptedKeepMillis = longestKnown(removed);
  if (adoptedKeepMillis <= longestKnown(servers)) return;
  for (const server of servers) applying.putNode({ ...server, adoptedKeepMillis });
}

/** The servers of a restored cluster may all get the settings of an old one with a shorter period. */
export function restoreRetention(applying: Applying, old: readonly NodeRecord[]): void {
  const periods = old.filter(isServer).map(({ labels }) => publishedKeepMillis(labels) ?? 0);
  if (Math.min(...periods) < longestKnown(old)) adoptRetention(applying, old);
}

/** The adopted period of a node once it has registered with these labels. */
export function stillAdopted(
  { labels: earlier, adoptedKeepMillis }: NodeRecord,
  labels: NodeLabels,
): Pick<NodeRecord, "adoptedKeepMillis"> {
  const before = publishedKeepMillis(earlier);
  const isChanged = before !== null && before !== publishedKeepMillis(labels);
  return adoptedKeepMillis === undefined || isChanged ? {} : { adoptedKeepMillis };
}

const longestKnown = (nodes: readonly NodeRecord[]): number =>
  Math.max(0, ...nodes.filter(isServer).map(knownMillis));

const knownMillis = ({ labels, adoptedKeepMillis = 0 }: NodeRecord): number =>
  Math.max(publishedKeepMillis(labels) ?? 0, adoptedKeepMillis);

const isServer = ({ peerId }: NodeRecord): boolean => peerId !== NOBODY;
