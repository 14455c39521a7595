import { FlowsService, type RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../lib/result.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { type SubmittedSpec, withDefaults } from "../../model/job-fields/spec-defaults.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { levelOfJobs, requireLevel } from "./require-level.ts";

export type FlowCalls = ReturnType<typeof flowCalls>;

/** Flows, holds, reruns and the dead-letter queue. */
export const flowCalls = (calls: UnaryCalls) => ({
  /** Prevents a pending job from starting until it is released. */
  holdJob: (jobId: string) => calls.call(JobsService.holdJob, { jobId }, { isOneOfMany: true }),
  approveJob: (jobId: string) =>
    calls.call(JobsService.approveJob, { jobId }, { isOneOfMany: true }),
  /** Cancels a job that waits for approval. */
  rejectJob: (jobId: string) => calls.call(JobsService.rejectJob, { jobId }, { isOneOfMany: true }),
  releaseJob: (jobId: string) =>
    calls.call(JobsService.releaseJob, { jobId }, { isOneOfMany: true }),
  /** Reruns a job, optionally with a new spec. `newJobId` makes the call idempotent. */
  rerunJob: ({
    spec,
    ...request
  }: {
    readonly jobId: string;
    readonly newJobId: JobId;
    readonly spec: SubmittedSpec | null;
    /** For an array, rerun only the elements that did not complete. */
    readonly onlyFailed: boolean;
  }) =>
    calls.call(
      JobsService.rerunJob,
      { ...request, spec: spec === null ? undefined : defaultedSpecMessage(spec) },
      { isOneOfMany: true },
    ),
  dropDeadLetters: (jobIds: readonly string[]) =>
    calls.call(JobsService.dropDeadLetters, { jobIds: [...jobIds] }),
  /** Atomically submits jobs that refer to each other in `after`. */
  submitFlow: async ({
    flowId,
    name,
    description,
    jobs,
  }: {
    readonly flowId: JobId;
    readonly name: string;
    readonly description?: string | undefined;
    readonly jobs: readonly { readonly name: string; readonly spec: SubmittedSpec }[];
  }) => {
    const tooOld = await requireLevel(calls, description ? V1_LEVEL : levelOfJobs(jobs));
    if (tooOld !== null) return err(tooOld);
    return calls.call(FlowsService.submitFlow, {
      flowId,
      name,
      description,
      jobs: jobs.map((job) => ({ ...job, spec: defaultedSpecMessage(job.spec) })),
    });
  },
  listFlows: (name: string) => calls.call(FlowsService.listFlows, { name, stale: false }),
  /** `flow` is an id, an id prefix or a name. */
  getFlow: (flow: string) => calls.call(FlowsService.getFlow, { flow, stale: false }),
  rerunFlow: (request: RerunFlowRequest) => calls.call(FlowsService.rerunFlow, request),
});

const defaultedSpecMessage = (spec: SubmittedSpec) => specToMessage(withDefaults(spec));
