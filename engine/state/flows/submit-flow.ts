import type { JobId } from "../../model/ids.ts";
import { idsOf, rejectFlowIds } from "../access/id-owners.ts";
import type { Applying } from "../applying.ts";
import type { Outcome, SubmittedFlow } from "../command.ts";
import { ACCESS_LEVEL } from "../feature-level.ts";
import {
  admitJob,
  rejectionOf,
  type Submitting,
  submittedFromWire,
  submittedToWire,
} from "../jobs/submit-jobs.ts";
import { type LogCommand, summarize, type WireMessage } from "../log-command.ts";
import { FLOW } from "./flow.ts";

type SubmitFlow = {
  readonly kind: "submit-flow";
  readonly flow: SubmittedFlow;
  readonly mayUseAll: boolean;
};

export const SUBMIT_FLOW: LogCommand<SubmitFlow, "submitFlow"> = {
  kind: "submit-flow",
  wireCase: "submitFlow",
  level: 3,
  encode: ({ flow: { flowId, name, jobs }, mayUseAll }) => ({
    flowId,
    name,
    jobs: jobs.map((job) => ({ name: job.name, job: submittedToWire(job) })),
    mayUseAll,
  }),
  decode: ({ flowId, name, jobs, mayUseAll }) => ({
    kind: "submit-flow",
    flow: { flowId, name, jobs: jobs.map(stepFromWire) },
    mayUseAll,
  }),
  describe: ({ flow }) => `submit flow ${flow.name}: ${summarize(flow.jobs, ({ name }) => name)}`,
  apply: applySubmitFlow,
};

function applySubmitFlow(applying: Applying, command: SubmitFlow): Outcome {
  return submitFlow(applying, command.flow, { mayUseAll: command.mayUseAll });
}

/**
 * Submits all jobs or none. The flow id is the idempotency key. `schedule` is set if a schedule
 * submitted the flow.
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
  // Not checked again: an earlier job may now hold a shared key, or an array the last capacity.
  for (const job of jobs) if (!isKnown(applying, job)) admitJob(applying, job, submitting);
  return applying.done();
}

/** A job can outlive the record of its flow. */
const isKnown = ({ state }: Applying, { jobId }: SubmittedFlow["jobs"][number]): boolean =>
  state.jobs.has(jobId) || state.expired(jobId) !== undefined;

type WireStep = WireMessage<"submitFlow">["jobs"][number];

function stepFromWire({ name, job }: WireStep): SubmittedFlow["jobs"][number] {
  if (job === undefined) throw new Error("a flow step has no job");
  return { name, ...submittedFromWire(job) };
}
