import type { Core } from "./core.ts";
import { greater, ZERO } from "./positions.ts";
import type { Message } from "./types.ts";

type FromLeader = Message & { kind: "append" | "heartbeat" | "snapshot" };

/**
 * Contract 16. In the first session that a damaged node sees of a leader's term it answers `lost`:
 * the leader then forgets what this node acknowledged before and opens a new session.
 */
export function answersLost(core: Core, message: FromLeader): boolean {
  const { damage } = core;
  if (damage === null) return false;
  if (damage.lostTerm !== message.term) {
    damage.lostTerm = message.term;
    damage.lostSession = message.session;
    damage.wholeAt = ZERO;
  }
  return message.session <= damage.lostSession;
}

/**
 * Records the commit index that this node must durably reach, and checks whether it has. A
 * heartbeat's commit index is capped at this node's match index, so an append must come first.
 */
export function noteWholeAt(core: Core, message: Message & { kind: "append" | "heartbeat" }): void {
  const { damage } = core;
  if (damage === null) return;
  if (message.kind === "append") damage.wholeAt = message.commit;
  else if (damage.wholeAt !== ZERO) damage.wholeAt = greater(damage.wholeAt, message.commit);
  // The log came only from a snapshot and the next append was lost. A new session resends it.
  else if (message.commit !== ZERO) damage.lostSession = message.session;
  healWhenWhole(core);
}

/**
 * Ends the damage once, in a newer session, the log is durable up to the current leader's commit
 * index and that entry has the leader's term. That covers all this node can ever have acknowledged.
 */
export function healWhenWhole(core: Core): void {
  const { damage } = core;
  if (damage === null || damage.wholeAt === ZERO || damage.lostTerm !== core.term) return;
  if (core.log.durable < damage.wholeAt) return;
  if (core.log.termAt(damage.wholeAt) !== core.term) return;
  core.damage = null;
  core.persist.isRepair = true;
}
