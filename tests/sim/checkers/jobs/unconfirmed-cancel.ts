import type { AttemptId } from "../../../../engine/model/ids.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";

/** Whether a cancelled attempt has ended with the note that its task may still run (ADR-0141). */
export function isUnconfirmedCancel(view: ClusterView, attemptId: AttemptId): boolean {
  const attempt = view.attempt(attemptId);
  return attempt?.end === "cancelled" && attempt.detail.endsWith("the task may still run");
}
