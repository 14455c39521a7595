import type { JobId } from "../../model/ids.ts";
import { idsOf, rejectFlowIds } from "../access/id-owners.ts";
import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome, SubmittedFlow } from "../command.ts";
import { ACCESS_LEVEL } from "../feature-level.ts";
import { admitJob, rejectionOf, type Submitting } from "../jobs/submit-jobs.ts";
import { FLOW } from "./flow.ts";

type SubmitFlow = Extract<CommandBody, { kind: "submit-flow" }>;

export const applySubmitFlow = (applying: Applying, command: SubmitFlow): Outcome =>
  submitFlow(applying, command.flow, { mayUseAll: command.mayUseAll });

/**
 * All of its jobs or none. Its id is the idempotency key. `schedule` names the one that made it;
 * else somebody did.
 */
export function submitFlow(
  applying: Applying,
  flow: SubmittedFlow,
  { mayUseAll, schedule = "" }: { readonly mayUseAll: boolean; readonly schedule?: string },
): Outcome {
  const { flowId, name, jobs } = flow;
  if (applying.state.featureLevel >= ACCESS_LEVEL) {
    const taken = rejectFlowIds(applying.state, applying.principal, idsOf(flow));
    if (taken !== null) return { kind: "refused", rejection: taken };
  }
  const known = applying.state.records(FLOW).get(flowId);
  if (known !== undefined) return applying.done(true);
  const submitting: Submitting = { mayUseAll, flow: flowId };
  const earlier = new Set<JobId>();
  for (const job of jobs) {
    const rejection = rejectionOf(applying, job, submitting, earlier);
    if (rejection !== null) return { kind: "refused", rejection };
    earlier.add(job.jobId);
  }
  applying.put(FLOW, {
    id: flowId,
    name,
    submittedAt: applying.at,
    principal: applying.principal,
    schedule,
    jobs: jobs.map((job) => ({ name: job.name, jobId: job.jobId })),
  });
  // Not asked again: by now one has the key of all, or an array has taken the last of the room.
  for (const job of jobs) if (!isKnown(applying, job)) admitJob(applying, job, submitting);
  return applying.done();
}

/** Of a flow whose own record has gone since. */
const isKnown = ({ state }: Applying, { jobId }: SubmittedFlow["jobs"][number]): boolean =>
  state.jobs.has(jobId) || state.expired(jobId) !== undefined;
