import type { Server } from "@grpc/grpc-js";
import { MasterServiceService } from "../../../../proto/gen/compat/conductor.ts";
import { err } from "../../../lib/result.ts";
import { nlError } from "../../../model/error-code.ts";
import { handleUnary, inBytes } from "../../grpc/register-api.ts";
import { type CompatOptions, translated } from "../translated.ts";
import { getClusterHealth, listWorkers } from "./cluster.ts";
import { cancelJob, getJobStatus, listDlq, listJobs, retryFromDlq, submitJob } from "./jobs.ts";

/** Serves Conductor clients by translating each call into one or more nl calls. */
export function registerConductor(server: Server, options: CompatOptions): void {
  const rpc = MasterServiceService;
  const ofWorkers = handleUnary(options, () => Promise.resolve(err(NO_WORKERS)));
  server.addService(inBytes(rpc), {
    submitJob: translated(options, rpc.submitJob, submitJob),
    getJobStatus: translated(options, rpc.getJobStatus, getJobStatus),
    listJobs: translated(options, rpc.listJobs, listJobs),
    cancelJob: translated(options, rpc.cancelJob, cancelJob),
    listDlq: translated(options, rpc.listDlq, listDlq),
    retryFromDlq: translated(options, rpc.retryFromDlq, retryFromDlq),
    getClusterHealth: translated(options, rpc.getClusterHealth, getClusterHealth),
    listWorkers: translated(options, rpc.listWorkers, listWorkers),
    joinCluster: ofWorkers,
    registerWorker: ofWorkers,
    heartbeat: ofWorkers,
    reportResult: ofWorkers,
  });
}

const NO_WORKERS = nlError(
  "not_served",
  "Conductor workers cannot join an nl cluster: run nl agent --roles worker instead",
  "nl help conductor",
);
