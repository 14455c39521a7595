import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { credentials, type ServiceError, status } from "@grpc/grpc-js";
import { z } from "zod";
import {
  type JobInfo,
  JobStatus,
  SchedulerServiceService as RPC,
  SchedulerServiceClient,
} from "../../../../proto/gen/compat/nomad_lite.ts";
import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../../lib/result.ts";
import { attemptId, type UnixMillis } from "../../../model/ids.ts";
import type { Rpc } from "../../../model/wire/rpc.ts";
import { issueClientCertificate } from "../../../security/certificates/certificates.ts";
import type { Role } from "../../../security/identity.ts";
import type { Api } from "../../pipeline/api.ts";
import { indefinite } from "../../pipeline/errors.ts";
import { FakeNode } from "../../testing/fake-node.ts";
import { freePorts, LiveCluster, newJobId, specOf, value } from "../../testing/live-cluster.ts";
import { jobIdOf, uuidOf } from "../job-uuid.ts";
import { submitNomadJob } from "./jobs.ts";

/**
 * Makes the calls of a released nomad-lite client, with its field numbers: without TLS by default,
 * or with certificates if given.
 */

let cluster: LiveCluster;
let plain: SchedulerServiceClient;
let web: string;
const clients: SchedulerServiceClient[] = [];

beforeAll(async () => {
  const [plainPort = 0] = await freePorts(1);
  const compat = [
    { clients: ["nomad-lite"], plainPort, role: "submitter" },
    { clients: ["nomad-lite"], plainPort: null, role: "submitter" },
  ] as const;
  cluster = await LiveCluster.start(3, { compat });
  await cluster.leader();
  plain = connected(`127.0.0.1:${plainPort}`);
  const client = await cluster.client({ addresses: cluster.addresses.slice(0, 1) });
  web = value(await client.getStatus()).webAddress;
});

afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

describe("gRPC", () => {
  test("a job is submitted, polled until it finishes, and has its output", async () => {
    const { jobId, createdAtMs } = await call(plain, RPC.submitJob, { command: "echo hello" });
    const running = await statusOnce(jobId, JobStatus.RUNNING);
    finish(jobId, "hello\n", 0);
    const done = await statusOnce(jobId, JobStatus.COMPLETED);

    expect(running).toMatchObject({ jobId, createdAtMs, exitCode: undefined });
    expect(done).toMatchObject({ output: "hello\n", error: "", exitCode: 0 });
    expect(done.executedBy).toBe(done.assignedWorker);
    expect([1, 2, 3]).toContain(done.executedBy);
    expect(done.completedAtMs).toBeGreaterThanOrEqual(createdAtMs);
  });

  test("a failed job reports its error, and a job can be cancelled only once", async () => {
    const failing = await call(plain, RPC.submitJob, { command: "exit 3" });
    await statusOnce(failing.jobId, JobStatus.RUNNING);
    finish(failing.jobId, "", 3);
    const failed = await statusOnce(failing.jobId, JobStatus.FAILED);
    const { jobId } = await call(plain, RPC.submitJob, { command: "sleep 60" });
    await statusOnce(jobId, JobStatus.RUNNING);
    const cancelled = await call(plain, RPC.cancelJob, { jobId });
    const afterwards = await call(plain, RPC.getJobStatus, { jobId });

    expect(failed.exitCode).toBe(3);
    expect(failed.error).toContain("3");
    expect(cancelled).toEqual({ success: true, message: `job ${jobId} cancelled` });
    expect(afterwards.status).toBe(JobStatus.CANCELLED);
    const again = rejection(plain, RPC.cancelJob, { jobId: failing.jobId });
    expect(await again).toMatchObject({ code: status.FAILED_PRECONDITION });
    expect((await again).details).toBe("job is already failed");
  });

  test("another user's job has empty output, and no denial is counted", async () => {
    const [admin, jobId] = [await cluster.client(), newJobId()];
    value(await admin.submitJob({ jobId, spec: specOf("sh", "-c", "sleep 60") }));
    await statusOnce(uuidOf(jobId), JobStatus.RUNNING);
    finish(uuidOf(jobId), "private", 0);
    const denials = async () =>
      (await (await fetch(`${web}/metrics`)).text()).match(/^nl_access_refusals_total.*/gm);
    const before = await denials();

    const done = await statusOnce(uuidOf(jobId), JobStatus.COMPLETED);

    expect([done.output, await denials()]).toEqual(["", before]);
  });

  test("errors have the codes that its clients expect", async () => {
    const nobody = "6f9619ff-8b86-4d01-b42d-00cf4fc964ff";
    const codes = await Promise.all([
      rejection(plain, RPC.submitJob, { command: "  " }),
      rejection(plain, RPC.submitJob, { command: "x".repeat(1_025) }),
      rejection(plain, RPC.cancelJob, { jobId: "7" }),
      rejection(plain, RPC.getJobStatus, { jobId: "7" }),
      rejection(plain, RPC.getJobStatus, { jobId: nobody }),
      rejection(plain, RPC.cancelJob, { jobId: nobody }),
    ]);

    expect(codes.map(({ code }) => code)).toEqual([
      ...Array(4).fill(status.INVALID_ARGUMENT),
      ...Array(2).fill(status.NOT_FOUND),
    ]);
  });

  test("jobs come in pages, through filters, and as a stream that ends", async () => {
    const client = await cluster.client();
    // Another user's command matches no filter.
    value(await client.submitJob({ jobId: newJobId(), spec: specOf("echo", "page") }));
    for (let i = 0; i < 5; i++) await call(plain, RPC.submitJob, { command: "echo page" });
    const list = { ...NO_FILTER, commandFilter: "ECHO page", pageSize: 2 };
    const pages: (readonly JobInfo[])[] = [];
    const totals: number[] = [];
    let pageToken = "";
    do {
      const page = await call(plain, RPC.listJobs, { ...list, pageToken });
      pages.push(page.jobs);
      totals.push(page.totalCount);
      pageToken = page.nextPageToken;
    } while (pageToken !== "");
    const all = await call(plain, RPC.listJobs, NO_FILTER);
    const [newest] = all.jobs;
    const before = (newest?.createdAtMs ?? 0) - 3_600_000;
    const older = await call(plain, RPC.listJobs, { ...NO_FILTER, createdBeforeMs: before });
    const since = await call(plain, RPC.listJobs, { ...NO_FILTER, createdAfterMs: 1, pageSize: 1 });
    const elsewhere = await call(plain, RPC.listJobs, { ...NO_FILTER, workerIdFilter: 99 });
    const streamed: JobInfo[] = [];
    for await (const job of plain.streamJobs({ statusFilter: JobStatus.CANCELLED })) {
      streamed.push(job);
    }

    const found = pages.flat();
    expect(pages.map((jobs) => jobs.length)).toEqual([2, 2, 1]);
    expect(new Set(found.map(({ jobId }) => jobId)).size).toBe(5);
    expect(totals).toEqual([5, 5, 5]);
    expect([all.totalCount, since.totalCount]).toEqual([all.jobs.length, all.jobs.length]);
    expect([older.jobs, elsewhere.jobs]).toEqual([[], []]);
    expect(streamed.map(({ command }) => command)).toEqual(["sleep 60"]);
  });

  test("the cluster status and the log identify nodes by number", async () => {
    const admin = await certified("admin");
    const { nodes, leaderId, currentTerm } = await call(plain, RPC.getClusterStatus, {});
    const log = await call(admin, RPC.getRaftLogEntries, { startIndex: 0, limit: 0 });

    expect(nodes.map(({ nodeId, isAlive }) => [nodeId, isAlive])).toEqual([
      [1, true],
      [2, true],
      [3, true],
    ]);
    expect(nodes.map(({ address }) => address)).toEqual([...cluster.addresses]);
    expect([1, 2, 3]).toContain(leaderId);
    expect(currentTerm).toBeGreaterThan(0);
    const kinds = new Set(log.entries.map(({ command }) => command?.commandType?.$case));
    for (const kind of ["registerWorker", "submitJob", "assignJob", "cancelJob"] as const) {
      expect(kinds).toContain(kind);
    }
    expect(log.entries[0]?.index).toBe(log.firstAvailableIndex);
    const commandTypes = log.entries.flatMap(({ command }) => command?.commandType ?? []);
    expect(commandTypes.find(({ $case }) => $case === "submitJob")?.value).toMatchObject({
      command: "echo hello",
      createdAtMs: expect.any(Number),
    });
    const updates = commandTypes.flatMap((one) =>
      one.$case === "batchUpdateJobStatus" ? one.value.updates : [],
    );
    const ends = updates.map(({ status: state, exitCode }) => [state, exitCode]);
    expect(ends).toContainEqual([JobStatus.COMPLETED, 0]);
    expect(ends).toContainEqual([JobStatus.FAILED, 3]);
  });

  test("a leadership transfer requires an authorized certificate", async () => {
    const admin = await certified("admin");
    const denied = await rejection(plain, RPC.transferLeadership, { targetNodeId: 0 });
    const { leaderId } = await call(plain, RPC.getClusterStatus, {});
    const targetNodeId = (leaderId % 3) + 1;
    const moved = await call(admin, RPC.transferLeadership, { targetNodeId });

    expect(denied.code).toBe(status.PERMISSION_DENIED);
    expect(denied.details).toContain("--compat-role");
    expect(moved).toMatchObject({ success: true, newLeaderId: targetNodeId });
  });

  test("a drain succeeds only after the node's jobs have finished", async () => {
    const admin = await certified("admin");
    const client = await cluster.client();
    const n2 = async () => value(await client.listNodes()).nodes.find(({ id }) => id === "n2");
    while ((await n2())?.running === 0) await submitRunning();

    const draining = call(admin, RPC.drainNode, {});
    const seenThen = draining.then(n2);
    while ((await n2())?.eligibility === "ready");
    for (const { jobId } of (await call(plain, RPC.listJobs, RUNNING_ON_N2)).jobs) {
      await statusOnce(jobId, JobStatus.RUNNING);
      finish(jobId, "", 0);
    }

    expect((await draining).success).toBe(true);
    expect(await seenThen).toMatchObject({ eligibility: "drained", running: 0 });
    expect((await call(admin, RPC.getClusterStatus, {})).leaderId).not.toBe(2);
    value(await client.undrainNode("n2"));
  });

  test("a node serves none of it unless it is enabled", async () => {
    const other = await certified("admin", 2);

    expect(await rejection(other, RPC.getClusterStatus, {})).toMatchObject({
      code: status.UNIMPLEMENTED,
    });
  });
});

test("REST: the cluster, a job from submission to its output, and errors", async () => {
  const post = (body: object) =>
    fetch(`${web}/api/jobs`, { method: "POST", body: JSON.stringify(body) });
  const submitted = SUBMITTED.parse(await (await post({ command: "echo rest" })).json());
  await statusOnce(submitted.job_id, JobStatus.RUNNING);
  finish(submitted.job_id, "rest\n", 0);
  await statusOnce(submitted.job_id, JobStatus.COMPLETED);
  const jobs = z.array(z.looseObject({ id: z.string() })).parse(await read("/api/jobs"));
  const seen = await read("/api/cluster");
  const remove = (id: string) => fetch(`${web}/api/jobs/${id}`, { method: "DELETE" });
  const codes = await Promise.all([
    post({ command: "" }),
    remove(submitted.job_id),
    remove("7"),
    fetch(`${web}/api/jobs`, { headers: { authorization: "Bearer of-nothing" } }),
  ]);

  expect(submitted).toMatchObject({ success: true, status: "pending", error: null });
  expect(jobs.find(({ id }) => id === submitted.job_id)).toMatchObject({
    command: "echo rest",
    status: "completed",
    output: "rest\n",
    error: null,
    executed_by: expect.any(Number),
    completed_at: expect.stringMatching(/^\d{4}-.*Z$/),
  });
  expect(seen).toMatchObject({
    commit_index: expect.any(Number),
    node_id: 1,
    nodes: [{ node_id: 1 }, { node_id: 2 }, { node_id: 3 }],
  });
  expect(codes.map((answer) => answer.status)).toEqual([400, 400, 400, 401]);
});

test("a stalled submission names its UUID, and does not call a retry safe", async () => {
  const { context, caller } = new FakeNode();
  const stalled: Api["call"] = async (_path, _caller, request) =>
    err(indefinite(`job ${JobsService.submitJob.requestDeserialize(request).jobId}`));
  const api = { call: stalled } as Api;

  const submitted = await submitNomadJob({ ...context, api, caller }, { command: "true" });

  expect(submitted).toMatchObject({
    error: {
      message: expect.stringMatching(/^job [0-9a-f-]{36} /),
      hint: expect.stringContaining("may run twice"),
    },
  });
});

test("the health probes keep nl's own response bodies", async () => {
  const probe = async (path: string): Promise<string> => (await fetch(`${web}${path}`)).text();

  expect([await probe("/health/live"), await probe("/health/ready")]).toEqual(["OK\n", "READY\n"]);
});

test("without a leader, the node is not ready and no other node is alive", async () => {
  for (const { id } of cluster.nodes.slice(1)) await cluster.stopNode(id);
  while ((await call(plain, RPC.getClusterStatus, {})).leaderId !== 0);
  const unready = await fetch(`${web}/health/ready`);

  expect(unready.status).toBe(503);
  expect(await read("/api/cluster")).toMatchObject({
    role: expect.stringMatching(/^(?:follower|candidate)$/),
    nodes: [{ is_alive: true }, { is_alive: false }, { is_alive: false }],
  });
});

const SUBMITTED = z.looseObject({ job_id: z.string() });

const read = async (path: string): Promise<unknown> => (await fetch(`${web}${path}`)).json();

const NO_FILTER = {
  pageSize: 0,
  pageToken: "",
  statusFilter: JobStatus.UNSPECIFIED,
  workerIdFilter: 0,
  commandFilter: "",
  createdAfterMs: 0,
  createdBeforeMs: 0,
};

const RUNNING_ON_N2 = { ...NO_FILTER, statusFilter: JobStatus.RUNNING, workerIdFilter: 2 };

async function submitRunning(): Promise<void> {
  const { jobId } = await call(plain, RPC.submitJob, { command: "sleep 60" });
  await statusOnce(jobId, JobStatus.RUNNING);
}

/** The name that their clients expect of every server. */
const NAMED = { "grpc.ssl_target_name_override": "nomad-lite-cluster" };

function connected(address: string, tls = credentials.createInsecure()): SchedulerServiceClient {
  const client = new SchedulerServiceClient(address, tls, NAMED);
  clients.push(client);
  return client;
}

async function certified(role: Role, node = 1): Promise<SchedulerServiceClient> {
  const { authority } = cluster;
  const now = Date.now() as UnixMillis;
  const leaf = value(await issueClientCertificate(authority, { user: "bob", role, now }));
  const pems = [authority.certificatePem, leaf.keyPem, leaf.certificatePem] as const;
  const [ca, key, certificate] = pems.map((pem) => Buffer.from(pem));
  const tls = credentials.createSsl(ca, key, certificate);
  return connected(cluster.addresses[node] ?? "", tls);
}

function call<Req, Res>(
  client: SchedulerServiceClient,
  { path, requestSerialize, responseDeserialize }: Rpc<Req, Res>,
  request: Req,
): Promise<Res> {
  const { promise, resolve, reject } = Promise.withResolvers<Res>();
  client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, answer) => {
    if (answer === undefined) reject(error);
    else resolve(answer);
  });
  return promise;
}

async function rejection<Req, Res>(
  client: SchedulerServiceClient,
  rpc: Rpc<Req, Res>,
  request: Req,
): Promise<ServiceError> {
  const answer = await call(client, rpc, request).catch((error: ServiceError) => error);
  if (answer instanceof Error) return answer;
  throw new Error(`${rpc.path} was not refused`);
}

/** Polls until the job reaches the state, as nomad-lite users do. */
async function statusOnce(jobId: string, wanted: JobStatus) {
  for (;;) {
    const found = await call(plain, RPC.getJobStatus, { jobId });
    if (found.status === wanted && (wanted !== JobStatus.RUNNING || hostOf(jobId))) return found;
  }
}

const hostOf = (uuid: string) => {
  const id = jobIdOf(uuid);
  const attempt = id.ok ? attemptId(id.value, 1) : null;
  const tasks = cluster.nodes.map((node) => node.tasks);
  const host = tasks.find(({ running }) => running.some((one) => one === attempt));
  return host === undefined || attempt === null ? null : { host, attempt };
};

/** Simulates the job's output and exit, because no real process runs. */
function finish(uuid: string, output: string, exitCode: number): void {
  const found = hostOf(uuid);
  if (found === null) throw new Error(`${uuid} does not run`);
  found.host.write(found.attempt, output);
  found.host.exit(found.attempt, exitCode);
}
