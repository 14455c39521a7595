import type { Applied } from "../../replica/replica.ts";
import { rejectJobIds } from "../../state/access/id-owners.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Command, Outcome } from "../../state/command.ts";

/**
 * Below `ACCESS_LEVEL` the state machine answers "exists" for another user's job id, and changes
 * nothing. Checking the outcome also catches an id that was taken while the entry was in flight.
 */
export function withOwnIds(
  view: ClusterView,
  { principal, body }: Pick<Command, "principal" | "body">,
  applied: Applied,
): Applied {
  if (body.kind !== "submit-jobs") return applied;
  const outcomes = applied.outcomes.map((outcome, i): Outcome => {
    const job = body.jobs[i];
    if (job === undefined || outcome.kind !== "ok" || !outcome.existed) return outcome;
    const rejection = rejectJobIds(view, principal, [job.jobId]);
    return rejection === null ? outcome : { kind: "refused", rejection };
  });
  return { ...applied, outcomes };
}
