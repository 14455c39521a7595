import { Server, ServerCredentials } from "@grpc/grpc-js";
import { MasterServiceService } from "../../../proto/gen/compat/conductor.ts";
import { SchedulerServiceService } from "../../../proto/gen/compat/nomad_lite.ts";
import { err } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { CompatSettings } from "../../model/node/node-config.ts";
import type { Principal } from "../../security/identity.ts";
import { handleUnary, inBytes } from "../grpc/register-api.ts";
import { handleStream } from "../grpc/streams.ts";
import { getClusterHealth, listWorkers } from "./conductor/cluster.ts";
import {
  cancelConductorJob,
  getConductorJobStatus,
  listConductorJobs,
  listDlq,
  retryFromDlq,
  submitConductorJob,
} from "./conductor/jobs.ts";
import {
  drainNomadNode,
  getClusterStatus,
  getRaftLogEntries,
  transferLeadership,
} from "./nomad-lite/cluster.ts";
import { cancelNomadJob, getNomadJobStatus, submitNomadJob } from "./nomad-lite/jobs.ts";
import { listNomadJobs, streamJobs } from "./nomad-lite/list-jobs.ts";
import { type CompatOptions, compatCall, compatHandler } from "./translated.ts";

/** Serves nomad-lite clients by translating each call into one or more nl calls. */
function registerNomadLite(server: Server, options: CompatOptions): void {
  const rpc = SchedulerServiceService;
  server.addService(inBytes(rpc), {
    submitJob: compatHandler(options, rpc.submitJob, submitNomadJob),
    cancelJob: compatHandler(options, rpc.cancelJob, cancelNomadJob),
    getJobStatus: compatHandler(options, rpc.getJobStatus, getNomadJobStatus),
    listJobs: compatHandler(options, rpc.listJobs, listNomadJobs),
    streamJobs: handleStream(options, rpc.streamJobs, (caller, request) =>
      streamJobs(compatCall(options, caller), request),
    ),
    getClusterStatus: compatHandler(options, rpc.getClusterStatus, getClusterStatus),
    getRaftLogEntries: compatHandler(options, rpc.getRaftLogEntries, getRaftLogEntries),
    transferLeadership: compatHandler(options, rpc.transferLeadership, transferLeadership),
    drainNode: compatHandler(options, rpc.drainNode, drainNomadNode),
  });
}

/** Serves Conductor clients by translating each call into one or more nl calls. */
function registerConductor(server: Server, options: CompatOptions): void {
  const rpc = MasterServiceService;
  const rejectWorkerCall = handleUnary(options, () => Promise.resolve(err(NO_WORKERS)));
  server.addService(inBytes(rpc), {
    submitJob: compatHandler(options, rpc.submitJob, submitConductorJob),
    getJobStatus: compatHandler(options, rpc.getJobStatus, getConductorJobStatus),
    listJobs: compatHandler(options, rpc.listJobs, listConductorJobs),
    cancelJob: compatHandler(options, rpc.cancelJob, cancelConductorJob),
    listDlq: compatHandler(options, rpc.listDlq, listDlq),
    retryFromDlq: compatHandler(options, rpc.retryFromDlq, retryFromDlq),
    getClusterHealth: compatHandler(options, rpc.getClusterHealth, getClusterHealth),
    listWorkers: compatHandler(options, rpc.listWorkers, listWorkers),
    joinCluster: rejectWorkerCall,
    registerWorker: rejectWorkerCall,
    heartbeat: rejectWorkerCall,
    reportResult: rejectWorkerCall,
  });
}

const NO_WORKERS = nlError(
  "not_served",
  "Conductor workers cannot join an nl cluster: run nl agent --roles worker instead",
  "nl help conductor",
);

/** Registers the compatibility services that the settings enable. */
export function registerCompat(
  server: Server,
  { clients }: CompatSettings,
  options: CompatOptions,
): void {
  if (clients.includes("nomad-lite")) registerNomadLite(server, options);
  if (clients.includes("conductor")) registerConductor(server, options);
}

/** The identity of a caller that presents neither a certificate nor a token. */
export const plainCaller = ({ role, clients }: CompatSettings): Principal => ({
  kind: "user",
  name: clients[0] ?? "nobody",
  role,
});

const HOST = "127.0.0.1";

/** Listens without TLS, and therefore on loopback only. Returns null if the port is in use. */
export async function listenPlainly(
  port: number,
  settings: CompatSettings,
  options: CompatOptions,
): Promise<{ stop(): void } | null> {
  const server = new Server({ "grpc.enable_channelz": 0 });
  registerCompat(server, settings, options);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const plain = ServerCredentials.createInsecure();
  server.bindAsync(`${HOST}:${port}`, plain, (error) => resolve(error === null));
  return (await promise) ? { stop: () => server.forceShutdown() } : null;
}
