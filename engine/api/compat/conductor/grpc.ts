import type { Server } from "@grpc/grpc-js";
import { MasterServiceService } from "../../../../proto/gen/compat/conductor.ts";
import { err } from "../../../lib/result.ts";
import { nlError } from "../../../model/error-code.ts";
import { handleUnary, inBytes } from "../../grpc/register-api.ts";
import { type CompatOptions, compatHandler } from "../translated.ts";
import { getClusterHealth, listWorkers } from "./cluster.ts";
import {
  cancelConductorJob,
  getConductorJobStatus,
  listConductorJobs,
  listDlq,
  retryFromDlq,
  submitConductorJob,
} from "./jobs.ts";

/** Serves Conductor clients by translating each call into one or more nl calls. */
export function registerConductor(server: Server, options: CompatOptions): void {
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
