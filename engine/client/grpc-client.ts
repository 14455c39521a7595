import { ClusterService } from "../../proto/gen/nl/v1/cluster.ts";
import { type Job, ReadOutputRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { accessCalls } from "./calls/access.ts";
import { clusterCalls } from "./calls/cluster.ts";
import { defaultsCalls } from "./calls/defaults.ts";
import { diagnosisCalls } from "./calls/diagnosis.ts";
import { flowCalls } from "./calls/flows.ts";
import { historyCalls } from "./calls/history.ts";
import { jobCalls } from "./calls/jobs.ts";
import { maintenanceCalls } from "./calls/maintenance.ts";
import { memberCalls } from "./calls/members.ts";
import { notificationCalls } from "./calls/notifications.ts";
import { quotaCalls } from "./calls/quotas.ts";
import { readArtifacts } from "./calls/read-artifacts.ts";
import { resourceCalls } from "./calls/resources.ts";
import { saveSnapshot } from "./calls/save-snapshot.ts";
import { scheduleCalls } from "./calls/schedules.ts";
import { secretCalls } from "./calls/secrets.ts";
import { slurmCalls } from "./calls/slurm.ts";
import { templateCalls } from "./calls/templates.ts";
import { waitJob } from "./calls/wait-job.ts";
import { waitJobs } from "./calls/wait-jobs.ts";
import type { CallResult, Client, WatchOptions } from "./client.ts";
import type { Credentials } from "./diagnose-dial.ts";
import { NodePool, type PoolEvents } from "./node-pool.ts";
import { oneStream } from "./one-stream.ts";
import { readOutput } from "./output-reading.ts";
import { SubmitStream } from "./submit-stream.ts";
import { UnaryCalls } from "./unary-calls.ts";
import { RunningWatch } from "./watching.ts";

export type ConnectOptions = PoolEvents & {
  /**
   * `host:port` of one or more nodes of a cluster. The client discovers the others through them.
   */
  readonly addresses: readonly string[];
  readonly credentials: Credentials;
  /** How long a call is retried, if that is safe. Capped at 60 s. */
  readonly requestTimeoutMillis: number;
};

/** A client that also supports bulk submission. */
export interface GrpcClient extends Client {
  /** Pipelines submissions over one stream. Close it after all of them have resolved. */
  submitStream(): SubmitStream;
}

/** Connects lazily, on the first call. */
export function connect(options: ConnectOptions): GrpcClient {
  const pool = new NodePool(options.addresses, options.credentials, options);
  const timeoutMillis = options.requestTimeoutMillis;
  const calls = new UnaryCalls(pool, timeoutMillis);
  return {
    ...jobCalls(calls),
    ...clusterCalls(calls),
    ...memberCalls(calls, pool),
    ...accessCalls(calls),
    ...templateCalls(calls),
    ...flowCalls(calls),
    ...scheduleCalls(calls),
    ...secretCalls(calls),
    ...notificationCalls(calls),
    ...diagnosisCalls(calls),
    ...historyCalls(calls),
    ...slurmCalls(calls),
    ...quotaCalls(calls),
    ...resourceCalls(calls),
    ...defaultsCalls(calls),
    ...maintenanceCalls(calls),
    call: (rpc, request) => calls.call(rpc, request),
    waitJob: (idOrPrefix, signal): CallResult<Job> => waitJob(calls, idOrPrefix, signal),
    waitJobs: (ids, signal) => waitJobs(calls, ids, signal),
    readOutput: (request, signal) =>
      readOutput(pool, ReadOutputRequest.create(request), {
        signal,
        patienceMillis: timeoutMillis,
      }),
    watch: (request: WatchOptions, onEvent) => {
      const watching = new RunningWatch(pool, request, onEvent);
      void watching.run();
      return watching;
    },
    saveBackup: (signal) =>
      oneStream(pool, { rpc: ClusterService.saveBackup, request: {}, signal }),
    saveSnapshot: (signal, options) => saveSnapshot(pool, signal, options),
    readArtifacts: (request, signal) =>
      readArtifacts(pool, request, { signal, patienceMillis: timeoutMillis }),
    submitStream: () => new SubmitStream(pool, calls.levels),
    close: () => pool.close(),
  };
}
