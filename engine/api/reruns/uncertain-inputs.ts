import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { uncertainDependency } from "../../scheduler/inputs/removed-input.ts";
import type { Owned } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

/** Rejects a rerun that might start without the inputs that its original had. */
export function rejectUncertainInputs(
  view: ClusterView,
  owner: Owned,
  after: JobSpec["after"],
): NlError | null {
  const id = uncertainDependency(view, owner, after);
  if (id === null) return null;
  return nlError(
    "expired",
    `the rerun depends on job ${id}, which has been deleted with any files and result that it had`,
    "submit both jobs, or their flow, again",
  );
}
