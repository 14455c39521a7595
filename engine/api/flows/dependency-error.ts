import { type NlError, nlError } from "../../model/error-code.ts";
import { FLOW_JOBS_MAX } from "../../model/job-spec.ts";
import { bindFlow, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { flowRejection } from "./flow-rejection.ts";

export function rejectJobCount(count: number): NlError | null {
  if (count > 0 && count <= FLOW_JOBS_MAX) return null;
  const words = `a flow must have 1 to ${FLOW_JOBS_MAX} jobs, but this one has ${count}`;
  return nlError("invalid_argument", words, "for many similar jobs, use an array: array: 200");
}

/** The size, cycle or unknown step that a submission of these jobs would be rejected for. */
export function dependencyError({ jobs }: { readonly jobs: readonly NamedSpec[] }): NlError | null {
  const bound = bindFlow({ flowId: "", name: "", jobs });
  return rejectJobCount(jobs.length) ?? (bound.ok ? null : flowRejection(bound.error));
}
