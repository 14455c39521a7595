import type { Message, PersistJob, RoleChange } from "../../engine/raft/types.ts";
import { mergeJobs } from "./disk-log.ts";

/** All that was taken from the core since the last time. */
export type Ready = {
  readonly role: RoleChange | null;
  readonly job: PersistJob | null;
  readonly messages: readonly Message[];
  /** A pre-vote of its own, which counts after a write like any other vote. */
  readonly hasOwnPreVote: boolean;
};

export const IDLE: Ready = { role: null, job: null, messages: [], hasOwnPreVote: false };

export const isIdle = ({ role, job, messages, hasOwnPreVote }: Ready): boolean =>
  role === null && job === null && messages.length === 0 && !hasOwnPreVote;

export function mergeReady(first: Ready, second: Ready): Ready {
  return {
    role: second.role ?? first.role,
    job: second.job === null ? first.job : mergeJobs(first.job, second.job),
    messages: [...first.messages, ...second.messages],
    hasOwnPreVote: first.hasOwnPreVote || second.hasOwnPreVote,
  };
}
