import type { Context, Hono } from "hono";
import { z } from "zod";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { JobsService, ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import { ERROR_CODES, type NlError } from "../../model/error-code.ts";
import type { CompatSettings } from "../../model/node/node-config.ts";
import { DEADLINE_MILLIS, identify, requestTraceId } from "../http/identify.ts";
import { readSpecDocument, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import type { Arrival } from "../http/web-app.ts";
import type { WebDeps } from "../http/web-deps.ts";
import type { Caller } from "../pipeline/caller.ts";
import { type CompatCall, callForNumbers, callNativeApi } from "./call-api.ts";
import { serveConductor } from "./conductor/rest.ts";
import { plainCaller } from "./grpc.ts";
import { getClusterStatus } from "./nomad-lite/cluster.ts";
import { jobInfo } from "./nomad-lite/job-info.ts";
import { cancelNomadJob, submitNomadJob } from "./nomad-lite/jobs.ts";
import { readOutputBytes } from "./output.ts";

export type Bound = { Bindings: Arrival };
type CompatHandler = (compatCall: CompatCall, context: Context<Bound>) => Promise<Response>;
/** A handler that receives the caller's identity. */
export type Answering = (answer: CompatHandler) => (context: Context<Bound>) => Promise<Response>;

/** Serves the REST APIs of other schedulers alongside nl's own. */
export function serveCompat(app: Hono<Bound>, deps: WebDeps, compat: CompatSettings): void {
  const answering: Answering = (answer) => async (context) => {
    const caller = await callerOf(deps, compat, context);
    deps.metrics.onIdentified(caller.ok);
    if (!caller.ok) return problemResponse(caller.error);
    context.env.identified();
    const { api, nodeId, platform } = deps;
    return answer({ api, nodeId, platform, caller: caller.value }, context);
  };
  if (compat.clients.includes("conductor")) serveConductor(app, answering);
  if (compat.clients.includes("nomad-lite")) serveNomadLite(app, answering);
}

function serveNomadLite(app: Hono<Bound>, answering: Answering): void {
  app.get("/api/cluster", answering(showCluster));
  app.get("/api/jobs", answering(showJobs));
  app.post("/api/jobs", answering(submit));
  app.delete("/api/jobs/:id", answering(cancel));
}

/** Allows unauthenticated requests from this machine, if the settings permit it. */
async function callerOf(
  deps: WebDeps,
  compat: CompatSettings,
  { req, env }: Context<Bound>,
): Promise<Result<Caller, NlError>> {
  const known = await identify(deps, req.raw);
  const isAnonymous = !known.ok && req.header("authorization") === undefined;
  if (!isAnonymous || !env.onLoopback || compat.plainPort === null) return known;
  const deadlineMillis = deps.platform.clock.monotonicMillis() + DEADLINE_MILLIS;
  const principal = plainCaller(compat);
  const call = { deadlineMillis, signal: req.raw.signal, traceId: requestTraceId(req.raw) };
  return ok({ principal, credential: null, forwarded: false, ...call });
}

async function showCluster(compatCall: CompatCall): Promise<Response> {
  const status = await callNativeApi(compatCall, ClusterService.getStatus, {});
  if (!status.ok) return problemResponse(status.error);
  const cluster = await getClusterStatus(compatCall);
  if (!cluster.ok) return problemResponse(cluster.error);
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return problemResponse(numbers.error);
  const { role, commitIndex, appliedIndex, lastIndex } = status.value;
  const { currentTerm, leaderId, nodes } = cluster.value;
  return Response.json({
    node_id: numbers.value.of(compatCall.nodeId),
    role: role === "precandidate" ? "candidate" : role,
    current_term: currentTerm,
    leader_id: leaderId === 0 ? null : leaderId,
    commit_index: commitIndex,
    last_applied: appliedIndex,
    log_length: lastIndex,
    nodes: nodes.map(({ nodeId, address, isAlive }) => ({
      node_id: nodeId,
      address,
      is_alive: isAlive,
    })),
  });
}

/** Their dashboard polls every two seconds for all jobs with all output. */
const JOBS_LISTED_MAX = 100;
const OUTPUT_TAIL_BYTES = 4 * 1024;

async function showJobs(compatCall: CompatCall): Promise<Response> {
  const all = ListJobsRequest.fromPartial({ limit: JOBS_LISTED_MAX });
  const listed = await callNativeApi(compatCall, JobsService.listJobs, all);
  if (!listed.ok) return problemResponse(listed.error);
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return problemResponse(numbers.error);
  const jobs = listed.value.jobs.map(async (job) => {
    const info = jobInfo(job, numbers.value);
    const { output, error } = await readOutputBytes(compatCall, job, OUTPUT_TAIL_BYTES);
    return {
      id: info.jobId,
      command: info.command,
      status: job.state === "assigned" ? "running" : job.state,
      executed_by: job.startedAt === 0 ? null : info.assignedWorker,
      output: output.toString() || null,
      error: error || null,
      created_at: new Date(job.submittedAt).toISOString(),
      completed_at: job.finishedAt === 0 ? null : new Date(job.finishedAt).toISOString(),
    };
  });
  return Response.json(await Promise.all(jobs));
}

const BODY_BYTES_MAX = 16 * 1024;
const SUBMISSION = z.looseObject({ command: z.string(), image: z.string().nullish() });

async function submit(compatCall: CompatCall, { req }: Context<Bound>): Promise<Response> {
  const document = await readSpecDocument(req.raw, BODY_BYTES_MAX);
  const submission = document.ok ? validate(SUBMISSION, document.value.value) : document;
  if (!submission.ok) return errorResponse(submission.error);
  const { command, image } = submission.value;
  const submitted = await submitNomadJob(compatCall, { command, image: image ?? undefined });
  if (!submitted.ok) return errorResponse(submitted.error);
  const { jobId } = submitted.value;
  return Response.json({ success: true, job_id: jobId, status: "pending", error: null });
}

async function cancel(compatCall: CompatCall, { req }: Context<Bound>): Promise<Response> {
  const cancelled = await cancelNomadJob(compatCall, { jobId: req.param("id") ?? "" });
  if (cancelled.ok) return Response.json({ success: true, error: null });
  return errorResponse(cancelled.error, cancelled.error.code === "already_over" ? 400 : undefined);
}

const errorResponse = (error: NlError, status: number = ERROR_CODES[error.code].http): Response =>
  Response.json({ success: false, job_id: null, error: error.message }, { status });
