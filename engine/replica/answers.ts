import type { ProgressView } from "../raft/types.ts";

/**
 * Whether commits can rely on this member: it has acknowledged entries to this leader and has
 * stayed connected since. `active` is not enough. It stays true for one more window after a member
 * dies, and starts as true for every member, including the previous leader.
 */
export const answersNow = ({ active, state }: Pick<ProgressView, "active" | "state">): boolean =>
  active && state === "replicate";
