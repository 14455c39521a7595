import { lowDiskProblem, lowDiskRemedy } from "../../model/disk/low-disk-messages.ts";
import type { PeerId } from "../../model/ids.ts";
import { clockOffsetText } from "../../model/node/clock-offset-text.ts";
import { isUp, type StatusWithCause } from "../../model/node/node-status.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import type { ClockAgreement } from "../../replica/log-time.ts";

export const ALERT_KINDS = [
  "down",
  "failing",
  "low_disk",
  "clock",
  "clocks_disagree",
  "diverged",
  "copy",
] as const;

/** For each kind of alert: the problem in words, empty if there is none, or absent if unknown. */
export type NodeProblems = Partial<Record<(typeof ALERT_KINDS)[number], string>>;

/** A status names only the worst problem, which must not resolve the alerts of the others. */
export function nodeProblems(
  nodeId: string,
  { status, cause }: StatusWithCause,
  { lowOnDisk, lowDiskCause, failures }: NodeContact,
): NodeProblems {
  if (status === "retired") return {};
  if (!isUp(status)) return { down: cause };
  const lowDisk = `${lowDiskProblem(lowDiskCause)}: ${lowDiskRemedy(nodeId)}`;
  const known = { down: "", low_disk: lowOnDisk ? lowDisk : "" };
  if (status === "no driver") return { ...known, failing: "no driver works, so no job can start" };
  if (failures?.isFailing) return { ...known, failing: failures.evidence };
  return status === "ready" || status === "server only" ? { ...known, failing: "" } : known;
}

/** Without a majority, it is unknown whose clock is wrong. So is the clock of a server that is down. */
export function clockProblems(
  peerId: PeerId,
  { isPeerDown }: NodeContact,
  { strayClocks, areClocksSplit }: ClockAgreement,
): NodeProblems {
  const stray = strayClocks.find(({ peer }) => peer === peerId);
  const offset = stray
    ? `its clock is ${clockOffsetText(stray.aheadMillis)} the other servers`
    : "";
  if (areClocksSplit)
    return { clocks_disagree: offset && `${offset}; schedules wait until a majority agrees` };
  return isPeerDown ? { clocks_disagree: "" } : { clocks_disagree: "", clock: offset };
}
