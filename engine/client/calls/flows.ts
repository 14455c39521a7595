import {
  FlowsService,
  type GetFlowResponse,
  type ListFlowsResponse,
  type SubmitFlowResponse,
} from "../../../proto/gen/nl/v1/flows.ts";
import {
  type DropDeadLettersResponse,
  type HoldJobResponse,
  JobsService,
  type SubmitJobResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../lib/result.ts";
import type { JobId } from "../../model/ids.ts";
import { type SubmittedSpec, withDefaults } from "../../model/job-fields/spec-defaults.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { levelOfJobs, requireLevel } from "./require-level.ts";

export type FlowCalls = {
  /** Prevents a pending job from starting until it is released. */
  holdJob(idOrPrefix: string): Answer<HoldJobResponse>;
  releaseJob(idOrPrefix: string): Answer<HoldJobResponse>;
  /** Reruns a job, optionally with a new spec. `newJobId` makes the call idempotent. */
  rerunJob(request: {
    readonly jobId: string;
    readonly newJobId: JobId;
    readonly spec: SubmittedSpec | null;
    /** For an array, rerun only the elements that did not complete. */
    readonly onlyFailed: boolean;
  }): Answer<SubmitJobResponse>;
  dropDeadLetters(jobIds: readonly string[]): Answer<DropDeadLettersResponse>;
  /** Atomically submits jobs that refer to each other in `after`. */
  submitFlow(flow: {
    readonly flowId: JobId;
    readonly name: string;
    readonly jobs: readonly { readonly name: string; readonly spec: SubmittedSpec }[];
  }): Answer<SubmitFlowResponse>;
  listFlows(name: string): Answer<ListFlowsResponse>;
  /** `flow` is an id, an id prefix or a name. */
  getFlow(flow: string): Answer<GetFlowResponse>;
  rerunFlow(request: {
    readonly flow: string;
    readonly newFlowId: JobId;
    readonly onlyFailed: boolean;
  }): Answer<SubmitFlowResponse>;
};

/** Flows, holds, reruns and the dead-letter queue. */
export const flowCalls = (calls: UnaryCalls): FlowCalls => ({
  holdJob: (jobId) => calls.call(JobsService.holdJob, { jobId }, { isOneOfMany: true }),
  releaseJob: (jobId) => calls.call(JobsService.releaseJob, { jobId }, { isOneOfMany: true }),
  rerunJob: ({ spec, ...request }) =>
    calls.call(
      JobsService.rerunJob,
      { ...request, spec: spec === null ? undefined : messageOf(spec) },
      { isOneOfMany: true },
    ),
  dropDeadLetters: (jobIds) => calls.call(JobsService.dropDeadLetters, { jobIds: [...jobIds] }),
  submitFlow: async ({ flowId, name, jobs }) => {
    const tooOld = await requireLevel(calls, levelOfJobs(jobs));
    if (tooOld !== null) return err(tooOld);
    return calls.call(FlowsService.submitFlow, {
      flowId,
      name,
      jobs: jobs.map((job) => ({ ...job, spec: messageOf(job.spec) })),
    });
  },
  listFlows: (name) => calls.call(FlowsService.listFlows, { name, stale: false }),
  getFlow: (flow) => calls.call(FlowsService.getFlow, { flow, stale: false }),
  rerunFlow: (request) => calls.call(FlowsService.rerunFlow, request),
});

const messageOf = (spec: SubmittedSpec) => specToMessage(withDefaults(spec));
