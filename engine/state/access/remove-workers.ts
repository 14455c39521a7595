import type { Applying } from "../applying.ts";
import { JOIN_TOKEN } from "../cluster/join-token.ts";
import { LEAVE_NODE } from "../cluster/leave-node.ts";
import type { ClusterView } from "../cluster-state.ts";
import { workersOf } from "../nodes/personal-workers.ts";

/** As for any drain: the time allowed for running jobs to finish. */
const DEADLINE_MILLIS = 3_600_000;

/** Removes a user's personal workers and the tokens for them. Returns whether there were any. */
export function removeWorkers(applying: Applying, name: string): boolean {
  const { state, at } = applying;
  const owner = `user/${name}`;
  const tokens = tokensOf(state, owner);
  for (const { id } of tokens) state.table(JOIN_TOKEN).remove(id);
  const workers = workersOf(state, owner);
  for (const { id: nodeId, drain } of workers) {
    const deadlineMillis = Math.min(DEADLINE_MILLIS, (drain?.deadlineAt ?? Infinity) - at);
    LEAVE_NODE.apply(applying, { kind: "leave-node", nodeId, deadlineMillis });
  }
  return tokens.length + workers.length > 0;
}

/** Whether the user has a personal worker, or a token with which one can still join. */
export const hasWorkers = (view: ClusterView, owner: string): boolean =>
  workersOf(view, owner).length > 0 || tokensOf(view, owner).length > 0;

const tokensOf = (view: ClusterView, owner: string) =>
  [...view.joinTokens.values()].filter(
    ({ isPersonal, principal }) => isPersonal && principal === owner,
  );
