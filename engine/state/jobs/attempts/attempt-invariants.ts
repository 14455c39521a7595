import { assert } from "../../../lib/assert.ts";
import { attemptId } from "../../../model/ids.ts";
import type { Attempt, ClusterView } from "../../cluster-state.ts";
import { isFinished } from "./attempt-lifecycle.ts";

/** Call it before an attempt is written. Either violation could run a job twice. */
export function assertAttemptChange(view: ClusterView, attempt: Attempt): void {
  const before = view.attempt(attempt.id);
  if (before !== undefined) {
    const isLateResult = before.state === "lost" && attempt.state === "exited";
    assert(!isFinished(before) || isLateResult, "only a late result changes a finished attempt");
  } else if (attempt.number > 1) {
    const previous = view.attempt(attemptId(attempt.jobId, attempt.number - 1));
    assert(previous === undefined || isFinished(previous), "a job has one live attempt at most");
  }
}
