import type { Applying } from "../applying.ts";
import { JOIN_TOKEN } from "../cluster/join-token.ts";
import { LEAVE_NODE } from "../cluster/leave-node.ts";
import { workersOf } from "../nodes/personal-workers.ts";

/** As for any drain: the time allowed for running jobs to finish. */
const DEADLINE_MILLIS = 3_600_000;

/** Removes a user's personal workers and the tokens for them. Returns whether there were any. */
export function removeWorkers(applying: Applying, name: string): boolean {
  const { state, at } = applying;
  const owner = `user/${name}`;
  const tokens = [...state.joinTokens.values()].filter(
    ({ isPersonal, principal }) => isPersonal && principal === owner,
  );
  for (const { id } of tokens) state.table(JOIN_TOKEN).remove(id);
  const workers = workersOf(state, owner);
  for (const { id: nodeId, drain } of workers) {
    const deadlineMillis = Math.min(DEADLINE_MILLIS, (drain?.deadlineAt ?? Infinity) - at);
    LEAVE_NODE.apply(applying, { kind: "leave-node", nodeId, deadlineMillis });
  }
  return tokens.length + workers.length > 0;
}
