import { STORE_LEVEL } from "../../../model/feature-level.ts";
import type { AttemptId } from "../../../model/ids.ts";
import type { Applying } from "../../applying.ts";
import type { Outcome } from "../../command.ts";
import { type LogCommand, summarize } from "../../log-command.ts";

type RecallAttempts = {
  readonly kind: "recall-attempts";
  readonly attemptIds: readonly AttemptId[];
};

export const RECALL_ATTEMPTS: LogCommand<RecallAttempts, "recallAttempts"> = {
  kind: "recall-attempts",
  level: STORE_LEVEL,
  describe: ({ attemptIds }) => `recall ${summarize(attemptIds, (id) => id)}`,
  apply: applyRecallAttempts,
};

/**
 * Requests that nodes decline attempts that were assigned ahead. The attempts stay live, because
 * only a node knows whether it has started one. If it has, the recall has no effect.
 */
function applyRecallAttempts(applying: Applying, { attemptIds }: RecallAttempts): Outcome {
  for (const id of attemptIds) {
    const attempt = applying.state.attempt(id);
    if (attempt?.state !== "assigned" || attempt.ahead === "") applying.ignore(id);
    else applying.recallAttempt(attempt);
  }
  return applying.done();
}
