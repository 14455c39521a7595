import { isVoter } from "../../engine/raft/conf.ts";
import type { CoreImage } from "../../engine/raft/core.ts";
import type { ConfState } from "../../engine/raft/types.ts";

type Timer = {
  readonly electionTicks: number;
  /** Set by a scenario; null: the longest that can be drawn. */
  readonly timeout: number | null;
  readonly checkQuorum: boolean;
  /** A change of membership is committed and not applied. */
  readonly hasConfToApply: boolean;
};

/** In etcd, a non-voter or a node with a pending snapshot ignores election timeouts. */
export const onlyCounts = ({ role, id, apply }: CoreImage, conf: ConfState): boolean =>
  role !== "leader" && (!isVoter(conf, id) || apply.restoring > 0);

/** The elapsed time to set in our core, so that the next tick does what etcd's would. */
export function elapsedBeforeTick(
  { role, electionElapsed }: CoreImage,
  { electionTicks, timeout, checkQuorum, hasConfToApply }: Timer,
): number {
  // A leader without check-quorum never resets peer activity.
  if (role === "leader") return checkQuorum ? electionElapsed : 0;
  const isDue = electionElapsed + 1 >= (timeout ?? 2 * electionTicks - 1);
  if (!isDue) return electionElapsed;
  // A node that may not campaign now waits another full timeout. A voter may be made to campaign
  // sooner than our core would.
  return hasConfToApply ? -1 : Math.max(electionElapsed, electionTicks - 1);
}
