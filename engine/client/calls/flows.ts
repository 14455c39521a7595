import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { type SubmittedSpec, withDefaults } from "../../model/job-fields/spec-defaults.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import type { Client } from "../client.ts";
import { ONE_OF_MANY, READ, type UnaryCalls, WRITE } from "../unary-calls.ts";

export type FlowCalls = Pick<
  Client,
  | "holdJob"
  | "releaseJob"
  | "rerunJob"
  | "dropDeadLetters"
  | "submitFlow"
  | "listFlows"
  | "getFlow"
  | "rerunFlow"
>;

/** What makes jobs wait, begin again, or follow one another. */
export const flowCalls = (calls: UnaryCalls): FlowCalls => ({
  holdJob: (jobId) => calls.call(JobsService.holdJob, { jobId }, ONE_OF_MANY),
  releaseJob: (jobId) => calls.call(JobsService.releaseJob, { jobId }, ONE_OF_MANY),
  rerunJob: ({ spec, ...request }) =>
    calls.call(
      JobsService.rerunJob,
      { ...request, spec: spec === null ? undefined : messageOf(spec) },
      ONE_OF_MANY,
    ),
  dropDeadLetters: (jobIds) =>
    calls.call(JobsService.dropDeadLetters, { jobIds: [...jobIds] }, WRITE),
  submitFlow: ({ flowId, name, jobs }) =>
    calls.call(
      FlowsService.submitFlow,
      { flowId, name, jobs: jobs.map((job) => ({ ...job, spec: messageOf(job.spec) })) },
      WRITE,
    ),
  listFlows: (name) => calls.call(FlowsService.listFlows, { name, stale: false }, READ),
  getFlow: (flow) => calls.call(FlowsService.getFlow, { flow, stale: false }, READ),
  rerunFlow: (request) => calls.call(FlowsService.rerunFlow, request, WRITE),
});

const messageOf = (spec: SubmittedSpec) => specToMessage(withDefaults(spec));
