import type { Index, PeerId } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "applied once, durable, with one result";

/**
 * A process applies every index once, in order, and only when it is durable locally. Equal applied
 * indices have equal state hashes.
 */
export function applyOnce(): Checker {
  const appliedBy = new Map<PeerId, Index>();
  const hashes = new Map<Index, string>();
  return {
    name: NAME,
    onBoot: (member) => {
      appliedBy.set(member.peerId, member.disk.durable.snapshotIndex);
    },
    onApplied: (member, index, chain) => {
      must(member.disk.durable.holds(index, chain), NAME, () => {
        return `${member.nodeId} applies ${index} before it is durable there`;
      });
      const last = appliedBy.get(member.peerId) ?? 0;
      must(index === last + 1, NAME, () => `${member.nodeId} applies ${index} after ${last}`);
      appliedBy.set(member.peerId, index);
    },
    onRestored: (member, { index }) => {
      const last = appliedBy.get(member.peerId) ?? 0;
      must(index > last && member.disk.durable.snapshotIndex >= index, NAME, () => {
        return `${member.nodeId} restores ${index} after ${last}, or before it is durable there`;
      });
      appliedBy.set(member.peerId, index);
    },
    onStateHash: (member, index, hash) => {
      const known = hashes.get(index);
      if (known === undefined) hashes.set(index, hash);
      else {
        must(known === hash, NAME, () => {
          return `${member.nodeId} has another state than others had at index ${index}`;
        });
      }
    },
  };
}
