import { NOBODY, type PeerId } from "../model/ids.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { PassedTicks } from "./ticker.ts";

type Claim = { readonly peer: PeerId; readonly detail: string };

/** Any live majority elects a leader within this many election timeouts. */
const GRACE_TIMEOUTS = 4;

/**
 * Decides whether to trust a peer's claim that this node was removed (P16). The leader is trusted,
 * because it knows from the log. Other peers are trusted only when no leader can be found, so that
 * a mistaken peer cannot stop a healthy majority. A peer that was recovered without this node has a
 * different store ID, so its claims never arrive.
 */
export class Expulsion {
  readonly #timeoutTicks: number;
  #claim: Claim | null = null;
  /** Leaderless ticks since the claim. Not elapsed time, because a paused node hears no leader. */
  #silentTicks = 0;

  constructor(electionTicks: number) {
    this.#timeoutTicks = GRACE_TIMEOUTS * electionTicks;
  }

  onClaim(claim: Claim): void {
    if (this.#claim === null) this.#silentTicks = 0;
    this.#claim = claim;
  }

  /** Advances by the given ticks and returns the claim to trust. Every redial repeats the claim. */
  acceptedClaim(leaderOf: () => PeerId, { quiet, isDue }: PassedTicks): Claim | null {
    if (this.#claim === null) return null;
    const leader = leaderOf();
    if (leader === this.#claim.peer) return this.#claim;
    if (leader !== NOBODY) this.#claim = null;
    this.#silentTicks += quiet + (isDue ? 1 : 0);
    return this.#silentTicks >= this.#timeoutTicks ? this.#claim : null;
  }
}

/** Peer IDs are never reused, so the claim stays true. */
export function whyRemoved({ peer, detail }: Claim, { nodes }: ClusterView): string {
  const member = [...nodes.values()].find(({ peerId }) => peerId === peer);
  return (
    `${member?.id ?? `peer ${peer}`} rejects this node (${detail}): it can only rejoin as a ` +
    "new node, with a token from nl cluster join and an empty directory"
  );
}
