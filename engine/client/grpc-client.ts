import { ClusterService } from "../../proto/gen/nl/v1/cluster.ts";
import {
  type CancelJobResponse,
  type Job,
  JobsService,
  type ReadOutputRequest,
  type SubmitJobResponse,
  type SubmitOutcome,
  WriteInputRequest,
} from "../../proto/gen/nl/v1/jobs.ts";
import { NodesService } from "../../proto/gen/nl/v1/nodes.ts";
import { QueueService } from "../../proto/gen/nl/v1/queue.ts";
import { SecretsService } from "../../proto/gen/nl/v1/secrets.ts";
import { asBuffer } from "../lib/as-buffer.ts";
import { err, ok } from "../lib/result.ts";
import { withDataBytes } from "../lib/with-data-bytes.ts";
import { outcomeError } from "./call-error.ts";
import { type AccessCalls, accessCalls } from "./calls/access.ts";
import { runExec } from "./calls/exec.ts";
import { type FlowCalls, flowCalls } from "./calls/flows.ts";
import { listJobs } from "./calls/list-jobs.ts";
import { type MaintenanceCalls, maintenanceCalls } from "./calls/maintenance.ts";
import { type MemberCalls, memberCalls } from "./calls/members.ts";
import { type QuotaCalls, quotaCalls } from "./calls/quotas.ts";
import { saveSnapshot } from "./calls/save-snapshot.ts";
import { type ScheduleCalls, scheduleCalls } from "./calls/schedules.ts";
import { type TemplateCalls, templateCalls } from "./calls/templates.ts";
import { waitJob } from "./calls/wait-job.ts";
import { waitJobs } from "./calls/wait-jobs.ts";
import type { Answer, Client, Submission, WatchOptions } from "./client.ts";
import type { Credentials } from "./diagnose-dial.ts";
import { NodePool, type PoolEvents } from "./node-pool.ts";
import { oneStream } from "./one-stream.ts";
import { readOutput } from "./output-reading.ts";
import { levelOf, SUBMIT_JOB, submissionBytes } from "./submission-bytes.ts";
import { submitBatches } from "./submit-batches.ts";
import { SubmitStream } from "./submit-stream.ts";
import { ONCE, ONE_OF_MANY, READ, UnaryCalls, WRITE } from "./unary-calls.ts";
import { RunningWatch } from "./watching.ts";

export type ConnectOptions = PoolEvents & {
  /** `host:port` of any nodes of one cluster; the others are found through them. */
  readonly addresses: readonly string[];
  readonly credentials: Credentials;
  /** How long a call is repeated where that is safe; at most 60 s are used. */
  readonly requestTimeoutMillis: number;
};

/** A client with the means for bulk work. */
export interface GrpcClient extends Client {
  /** Pipelined submissions over one stream; close it when all are answered. */
  submitStream(): SubmitStream;
}

/** Connects lazily: the first call dials. */
export function connect(options: ConnectOptions): GrpcClient {
  const pool = new NodePool(options.addresses, options.credentials, options);
  const patienceMillis = options.requestTimeoutMillis;
  const calls = new UnaryCalls(pool, patienceMillis);
  return {
    ...jobCalls(calls),
    ...clusterCalls(calls),
    ...memberCalls(calls, pool),
    ...accessCalls(calls),
    ...templateCalls(calls),
    ...flowCalls(calls),
    ...scheduleCalls(calls),
    ...quotaCalls(calls),
    ...maintenanceCalls(calls),
    waitJob: (idOrPrefix, signal): Answer<Job> => waitJob(calls, idOrPrefix, signal),
    waitJobs: (ids, signal) => waitJobs(calls, ids, signal),
    readOutput: (request, signal) =>
      readOutput(pool, { ...WHOLE_OUTPUT, ...request }, { signal, patienceMillis }),
    watch: (request: WatchOptions, onEvent) => {
      const watching = new RunningWatch(pool, request, onEvent);
      void watching.run();
      return watching;
    },
    saveSnapshot: (signal) => saveSnapshot(pool, signal),
    readArtifacts: (request, signal) =>
      oneStream(pool, { rpc: JobsService.readArtifacts, request, signal }),
    submitStream: () => new SubmitStream(pool),
    close: () => pool.close(),
  };
}

const WHOLE_OUTPUT: Omit<ReadOutputRequest, "jobId"> = {
  holds: false,
  attempt: 0,
  follow: false,
  offset: 0,
  tailBytes: 0,
  untilJobOver: false,
};

const WRITE_INPUT = {
  ...JobsService.writeInput,
  requestSerialize: withDataBytes(WriteInputRequest),
};

type JobCalls = Pick<
  Client,
  | "submitJob"
  | "submitJobs"
  | "getJob"
  | "listJobs"
  | "cancelJob"
  | "signalJob"
  | "runProgram"
  | "removeJob"
  | "writeInput"
  | "putUpload"
>;

function jobCalls(calls: UnaryCalls): JobCalls {
  return {
    submitJob: async (submission) => {
      if (levelOf(submission) > 1) return submitOne(calls, submission);
      const bytes = submissionBytes(submission);
      return bytes.ok ? calls.call(SUBMIT_JOB, bytes.value, WRITE) : bytes;
    },
    submitJobs: (submissions: readonly Submission[]): Answer<readonly SubmitOutcome[]> =>
      submitBatches(calls, submissions),
    getJob: (jobId, options) =>
      calls.call(JobsService.getJob, { jobId, stale: options?.stale ?? false }, READ),
    listJobs: (request) => listJobs(calls, request),
    cancelJob: (jobId) => cancelJob(calls, jobId),
    signalJob: (jobId, signal) => calls.call(JobsService.signalJob, { jobId, signal }, ONCE),
    runProgram: (program) => runExec(calls, program),
    putUpload: (chunk) => calls.call(JobsService.putUpload, chunk, WRITE),
    removeJob: (jobId) => calls.call(JobsService.removeJob, { jobId }, ONE_OF_MANY),
    writeInput: (chunk, signal) => calls.call(WRITE_INPUT, chunk, { ...WRITE, signal }),
  };
}

/** A job whose spec uses newer fields. */
async function submitOne(calls: UnaryCalls, submission: Submission): Answer<SubmitJobResponse> {
  const answer = await submitBatches(calls, [submission]);
  if (!answer.ok) return answer;
  const [outcome] = answer.value;
  if (outcome?.failure !== undefined) return err(outcomeError(outcome.failure));
  return ok({ jobId: submission.jobId, index: 0, existed: false, ...outcome });
}

/** A repeated cancel may find that the first one, whose answer was lost, has worked. */
async function cancelJob(calls: UnaryCalls, jobId: string): Answer<CancelJobResponse> {
  const cancelled = await calls.call(
    JobsService.cancelJob,
    { jobId },
    { ...ONCE, isOneOfMany: true },
  );
  if (cancelled.ok || cancelled.error.code !== "indefinite") return cancelled;
  const again = await calls.call(JobsService.cancelJob, { jobId }, ONE_OF_MANY);
  if (again.ok || again.error.code !== "already_over") return again;
  const found = await calls.call(JobsService.getJob, { jobId, stale: false }, READ);
  if (!found.ok || found.value.job?.state !== "cancelled") return again;
  const { id, state, updatedIndex } = found.value.job;
  return ok({ jobId: id, state, index: updatedIndex });
}

type ClusterCalls = Omit<
  Client,
  | keyof JobCalls
  | keyof MemberCalls
  | keyof AccessCalls
  | keyof TemplateCalls
  | keyof FlowCalls
  | keyof ScheduleCalls
  | keyof QuotaCalls
  | keyof MaintenanceCalls
  | "waitJob"
  | "waitJobs"
  | "readOutput"
  | "readArtifacts"
  | "saveSnapshot"
  | "watch"
  | "close"
>;

function clusterCalls(calls: UnaryCalls): ClusterCalls {
  return {
    listQueue: (limit, cursor = "") => calls.call(QueueService.listQueue, { limit, cursor }, READ),
    explainJob: (jobId) => calls.call(QueueService.explainJob, { jobId }, READ),
    listNodes: (options) =>
      calls.call(NodesService.listNodes, { stale: options?.stale ?? false }, READ),
    drainNode: (request) => calls.call(NodesService.drainNode, request, WRITE),
    undrainNode: (nodeId) => calls.call(NodesService.undrainNode, { nodeId }, ONCE),
    getStatus: () => calls.call(ClusterService.getStatus, {}, READ),
    transferLeader: (to) =>
      calls.call(ClusterService.transferLeader, { to }, { ...ONCE, tryMillis: TRANSFER_MILLIS }),
    listLog: (request) => calls.call(ClusterService.listLog, request, READ),
    // A token whose answer was lost is of no use to anybody: a second one does no harm.
    createJoinToken: (request) =>
      calls.call(ClusterService.createJoinToken, { role: "server", ...request }, WRITE),
    revokeJoinToken: (tokenId) => calls.call(ClusterService.revokeJoinToken, { tokenId }, WRITE),
    promoteMember: (nodeId) => calls.call(ClusterService.promoteMember, { nodeId }, WRITE),
    setSecret: ({ name, value, users }) => {
      const request = { name, value: asBuffer(value), users: [...users] };
      return calls.call(SecretsService.setSecret, request, WRITE);
    },
    listSecrets: () => calls.call(SecretsService.listSecrets, {}, READ),
    removeSecret: (name) => calls.call(SecretsService.removeSecret, { name }, ONCE),
  };
}

/** A target that has to catch up first. */
const TRANSFER_MILLIS = 15_000;
