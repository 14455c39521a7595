import { NOBODY, type PeerId } from "../model/ids.ts";
import { isVoter } from "./conf.ts";
import { type Core, send } from "./core.ts";
import { flushMember } from "./flush.ts";
import { isWindowFull } from "./progress.ts";
import type { TransferOutcome } from "./types.ts";

/**
 * Hands leadership to `to` (thesis §3.10): proposals stop, the target catches up, and is told to
 * campaign at once. Ends in every case within one election timeout (P22).
 */
export function onTransfer(core: Core, to: PeerId): void {
  if (core.role !== "leader") {
    report(core, to, "lost-leadership");
    return;
  }
  if (to === core.transfer.target) return;
  const progress = core.progress.get(to);
  if (to !== core.id && (!isVoter(core.conf, to) || progress === undefined)) {
    report(core, to, "target-behind");
    return;
  }
  if (core.transfer.target !== NOBODY) endTransfer(core, "timed-out");
  if (progress === undefined) {
    report(core, to, "done");
    return;
  }
  core.transfer.target = to;
  core.transfer.deadline = core.tickCount + core.options.electionTicks;
  // The target's missing entries may have been lost, and there is no time to wait for a heartbeat.
  const isBehind = progress.match < core.log.lastIndex;
  if (isBehind && !isWindowFull(progress, core.options)) progress.askAgain = true;
  sendTimeoutNowWhenCaughtUp(core, to);
}

/**
 * Only a target with the whole log can win; any other would just disrupt (P23). Send it the commit
 * index first, because it will not campaign until it knows that it is a voter.
 */
export function sendTimeoutNowWhenCaughtUp(core: Core, from: PeerId): void {
  if (core.transfer.target !== from || core.role !== "leader") return;
  const progress = core.progress.get(from);
  if (progress?.match !== core.log.lastIndex) return;
  flushMember(core, progress);
  send(core, { kind: "timeout-now", from: core.id, to: from, term: core.term });
}

export function tickTransfer(core: Core): void {
  const { transfer } = core;
  if (core.tickCount < transfer.deadline) return;
  if (transfer.target !== NOBODY) {
    const match = core.progress.get(transfer.target)?.match;
    endTransfer(core, match === core.log.lastIndex ? "timed-out" : "target-behind");
  }
  if (transfer.watched !== NOBODY) {
    report(core, transfer.watched, "timed-out");
    transfer.watched = NOBODY;
  }
}

export function endTransfer(core: Core, outcome: TransferOutcome): void {
  report(core, core.transfer.target, outcome);
  core.transfer.target = NOBODY;
}

/** The result is known only once there is a new leader, so keep checking until the deadline. */
export function endTransferOnStepDown(core: Core): void {
  if (core.transfer.target === NOBODY) return;
  core.transfer.watched = core.transfer.target;
  core.transfer.target = NOBODY;
}

export function noteLeader(core: Core, leader: PeerId): void {
  const { watched } = core.transfer;
  if (watched === NOBODY || leader === NOBODY) return;
  core.transfer.watched = NOBODY;
  report(core, watched, leader === watched ? "done" : "lost-leadership");
}

function report(core: Core, to: PeerId, outcome: TransferOutcome): void {
  core.out.transfers.push({ to, outcome });
}
