import type { PeerId } from "../../engine/model/ids.ts";
import { type Core, type CoreImage, coreFromImage, imageOf } from "../../engine/raft/core.ts";
import { checkedOptions } from "../../engine/raft/options.ts";
import { lesser } from "../../engine/raft/positions.ts";
import { isWindowFull, probedPosition } from "../../engine/raft/progress.ts";
import { onUnreachable } from "../../engine/raft/replication.ts";
import type { RaftConfig } from "../../engine/raft/types.ts";

/** Operations on a core that lies open: what it does by itself, but at another moment. */

/** The core as it is after `action`. */
export function operate(
  config: RaftConfig,
  image: CoreImage,
  action: (core: Core) => void,
): CoreImage {
  const options = checkedOptions(config);
  if (!options.ok) throw new Error(options.error);
  const core = coreFromImage(options.value, image);
  action(core);
  return imageOf(core);
}

/** Probes for the end of an unreachable member's log. */
export function probe(core: Core, peer: PeerId): void {
  const progress = core.progress.get(peer);
  if (progress === undefined) return;
  const { sentCommit } = progress;
  onUnreachable(core, peer);
  progress.sentCommit = lesser(sentCommit, progress.match);
  progress.paused = false;
}

/** Probes those of `peers` that lack entries, and removes them from the set. */
export function probeLagging(core: Core, peers: Set<PeerId>): void {
  for (const peer of peers) {
    const match = core.progress.get(peer)?.match ?? core.log.lastIndex;
    if (match < core.log.lastIndex && peers.delete(peer)) probe(core, peer);
  }
}

/**
 * A full window holds back entries, but not the commit index. A member that acknowledged something
 * gets it once, when there is `news` or when it missed an update.
 */
export function hearOnce(core: Core, peers: Iterable<PeerId>, news: boolean): void {
  for (const peer of peers) {
    const progress = core.progress.get(peer);
    if (progress?.state !== "replicate" || !isWindowFull(progress, core.options)) continue;
    const reachable = lesser(core.commit, probedPosition(progress));
    if (news || reachable > progress.sentCommit) progress.askAgain = true;
  }
}

/**
 * A snapshot implies the commit index. Ours sends it again, for members that had lost their log.
 */
export function trustSnapshot(core: Core, to: PeerId): void {
  const progress = core.progress.get(to);
  if (progress === undefined) return;
  progress.sentCommit = progress.pendingSnapshot;
  progress.commitInDoubt = false;
}

/** The entry just proposed becomes a change of membership. */
export function withLastAsConf(image: CoreImage): CoreImage {
  const last = image.log.cache.at(-1);
  if (last === undefined) return image;
  const cache = image.log.cache.with(-1, { ...last, kind: "conf" });
  return { ...image, log: { ...image.log, cache } };
}
