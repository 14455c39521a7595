import { afterAll, beforeAll, expect, test } from "bun:test";
import { credentials, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import {
  type Job,
  MasterServiceClient,
  MasterServiceService as RPC,
} from "../../../../proto/gen/compat/conductor.ts";
import { attemptId, type JobId, type UnixMillis } from "../../../model/ids.ts";
import type { Rpc } from "../../../model/wire/rpc.ts";
import { issueClientCertificate } from "../../../security/certificates/certificates.ts";
import type { Role } from "../../../security/identity.ts";
import { freePorts, LiveCluster, value } from "../../testing/live-cluster.ts";

/** Makes the calls of a released Conductor client, with its field numbers. */

let cluster: LiveCluster;
let plain: MasterServiceClient;
let web: string;
const clients: MasterServiceClient[] = [];

beforeAll(async () => {
  const [plainPort = 0] = await freePorts(1);
  const compat = [{ clients: ["conductor"], plainPort, role: "operator" }] as const;
  cluster = await LiveCluster.start(1, { compat });
  await cluster.leader();
  plain = connected(`127.0.0.1:${plainPort}`);
  web = value(await (await cluster.client()).getStatus()).webAddress;
});

afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

const SUBMISSION = {
  type: "test_sleep",
  payload: Buffer.from('{"seconds": 2}'),
  priority: 5,
  maxRetries: 0,
  timeoutSeconds: 60,
};

test("a typed job gets its payload, and has its output when it finishes", async () => {
  const { jobId, status: first } = await call(plain, RPC.submitJob, SUBMISSION);
  const running = await once(jobId, "running");
  finish(jobId, Buffer.from([0, 255]), 0);
  const done = await once(jobId, "completed");

  expect(first).toBe("success");
  expect(running).toMatchObject({
    type: "test_sleep",
    priority: 5,
    maxRetries: 0,
    timeoutSeconds: 60,
    assignedTo: "n1",
    retryCount: 0,
    errorMessage: "",
    result: undefined,
  });
  expect(running.payload.toString()).toBe('{"seconds": 2}');
  expect(done.result).toMatchObject({ success: true, error: "" });
  expect(done.result?.output).toEqual(Buffer.from([0, 255]));
  expect(done.completedAt?.getTime()).toBeGreaterThan(Date.now() - 60_000);
  const found = (await (await cluster.client()).getJob(jobId)) as { value: { job: object } };
  expect(found.value.job).toMatchObject({ spec: { command: ["sleep", "2"], priority: 50 } });
});

test("the example of their README is accepted, with a network for its URL", async () => {
  const client = await cluster.client();
  const networkOf = async (text: string) => {
    const request = { ...SUBMISSION, type: "image_processing", payload: Buffer.from(text) };
    const { jobId } = await call(plain, RPC.submitJob, request);
    value(await client.cancelJob(jobId));
    return value(await client.getJob(jobId)).job?.spec?.network;
  };

  expect(await networkOf('{"url": "example.com/image.jpg"}')).toBe("bridge");
  expect(await networkOf("test data")).toBe("");
});

test("a failed job is in the dead-letter queue, and a retry is a new job", async () => {
  const { jobId } = await call(plain, RPC.submitJob, SUBMISSION);
  await once(jobId, "running");
  finish(jobId, Buffer.from(""), 3);
  await once(jobId, "failed");
  const dead = await call(plain, RPC.listDlq, { limit: 0, offset: 0 });
  const { dlqJobs } = await call(plain, RPC.getClusterHealth, {});
  const retried = await call(plain, RPC.retryFromDlq, { jobId });
  const again = retried.message.split(" ").at(-1) ?? "";
  await once(again, "running");
  const cancelled = await call(plain, RPC.cancelJob, { jobId: again });
  const afterwards = await call(plain, RPC.getJobStatus, { jobId: again });
  const newest = { statusFilter: "", limit: 1, offset: 0 };
  const pages = [
    await call(plain, RPC.listJobs, newest),
    await call(plain, RPC.listJobs, { ...newest, offset: 1 }),
    await call(plain, RPC.listJobs, { ...newest, statusFilter: "failed", limit: 0 }),
  ];

  expect(dead.jobs.map(({ id, errorMessage }) => [id, errorMessage])).toEqual([
    [jobId, "exit code 3"],
  ]);
  expect(dlqJobs).toBe(1);
  expect(afterwards.job?.status).toBe("cancelled");
  expect((await call(plain, RPC.listDlq, { limit: 0, offset: 0 })).total).toBe(0);
  expect([retried.success, cancelled.success]).toEqual([true, true]);
  expect(pages.map(({ jobs }) => jobs.map(({ id }) => id))).toEqual([[again], [jobId], [jobId]]);
  expect(await rejection(RPC.retryFromDlq, { jobId: again })).toBe(status.FAILED_PRECONDITION);
});

test("a job that waits for a retry reports why its attempt failed", async () => {
  const { jobId } = await call(plain, RPC.submitJob, { ...SUBMISSION, maxRetries: 3 });
  await once(jobId, "running");

  const attempt = attemptId(jobId as JobId, 1);
  cluster.nodes[0]?.tasks.write(attempt, "trying\nno such image\n", "stderr");
  cluster.nodes[0]?.tasks.exit(attempt, 3);
  const waiting = await once(jobId, "pending");
  await call(plain, RPC.cancelJob, { jobId });

  expect(waiting.errorMessage).toBe("exit code 3: no such image");
});

test("errors have Conductor's codes, and its workers get a migration hint", async () => {
  const worker = { workerId: "w1", address: "", maxConcurrentJobs: 1, capabilities: {} };

  await expect(call(plain, RPC.registerWorker, worker)).rejects.toThrow("nl agent --roles worker");
  expect(await rejection(RPC.submitJob, { ...SUBMISSION, type: "none" })).toBe(status.NOT_FOUND);
  const untyped = await call(plain, RPC.submitJob, { ...SUBMISSION, type: "" }).catch(String);
  expect(untyped).toContain("type: is required (list types with nl template ls)");
  const payload = Buffer.from('{"seconds": "long"}');
  expect(await rejection(RPC.submitJob, { ...SUBMISSION, payload })).toBe(status.INVALID_ARGUMENT);
  expect(await rejection(RPC.joinCluster, { nodeId: "", address: "" })).toBe(status.UNIMPLEMENTED);
});

test("the cluster reports its health over gRPC and HTTP", async () => {
  const health = await call(plain, RPC.getClusterHealth, {});
  const { workers } = await call(plain, RPC.listWorkers, { statusFilter: "active" });
  const paths = ["/health", "/ready", "/cluster/status", "/failover/status"];
  const answers = await Promise.all(paths.map((path) => fetch(`${web}${path}`)));

  expect(health).toMatchObject({
    leaderId: "n1",
    isLeader: true,
    raftState: "Leader",
    workerCount: 1,
    activeWorkerCount: 1,
    leaderAddress: cluster.addresses[0],
  });
  expect(workers).toMatchObject([{ id: "n1", activeJobs: 0 }]);
  expect(answers.map((answer) => answer.status)).toEqual([200, 200, 200, 200]);
  expect(await answers[2]?.json()).toMatchObject({
    state: "Leader",
    servers: [{ id: "n1", suffrage: "Voter" }],
  });
  expect(await answers[3]?.json()).toMatchObject({ active_workers: ["n1"], failed_workers: [] });
});

test("with certificates, a token identifies the caller", async () => {
  const secure = await connectedAs("bob", "viewer");
  const sam = await cluster.client({ user: "sam", role: "submitter" });
  const { token } = value(await sam.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const bearer = (text: string): Metadata => {
    const metadata = new Metadata();
    metadata.set("authorization", `Bearer ${text}`);
    return metadata;
  };

  await expect(call(secure, RPC.submitJob, SUBMISSION)).rejects.toThrow("viewer");
  await expect(call(secure, RPC.submitJob, SUBMISSION, bearer("x"))).rejects.toMatchObject({
    code: status.UNAUTHENTICATED,
  });
  const { jobId } = await call(secure, RPC.submitJob, SUBMISSION, bearer(token));
  expect(value(await sam.getJob(jobId)).job?.principal).toBe("user/sam");
});

test("a job that is submitted again with its payload field has the same large payload", async () => {
  const client = await cluster.client();
  const large = { ...SUBMISSION, type: "custom", payload: Buffer.alloc(100_000, "#") };
  const { jobId } = await call(plain, RPC.submitJob, large);
  const { payload } = (await call(plain, RPC.getJobStatus, { jobId })).job ?? large;
  const { jobs } = await call(plain, RPC.listJobs, { statusFilter: "", limit: 1, offset: 0 });
  await client.cancelJob(jobId);

  const again = await call(plain, RPC.submitJob, { ...large, payload, priority: 7 });
  const ofOtherType = await rejection(RPC.submitJob, { ...SUBMISSION, payload });

  const first = value(await client.getJob(jobId)).job?.spec;
  const second = value(await client.getJob(again.jobId)).job?.spec;
  expect(first?.upload).toHaveLength(64);
  expect(second).toMatchObject({ upload: first?.upload, command: first?.command, priority: 70 });
  expect(jobs[0]?.payload).toEqual(payload);
  expect(ofOtherType).toBe(status.INVALID_ARGUMENT);
});

test("the reference to a payload gives another user neither the payload nor a job", async () => {
  const large = { ...SUBMISSION, type: "custom", payload: Buffer.alloc(100_000, "#") };
  const { jobId } = await call(plain, RPC.submitJob, large);
  const payload = Buffer.from(`nl:payload-of:${jobId}`);

  for (const role of ["submitter", "operator"] as const) {
    const again = call(await connectedAs("eve", role), RPC.submitJob, { ...large, payload });

    await expect(again).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  }
});

test("a list with a limit of 0 has every job, as their SDK expects", async () => {
  await Promise.all(Array.from({ length: 101 }, () => call(plain, RPC.submitJob, SUBMISSION)));

  const { jobs, total } = await call(plain, RPC.listJobs, {
    statusFilter: "",
    limit: 0,
    offset: 0,
  });

  expect(total).toBeGreaterThan(100);
  expect(jobs).toHaveLength(total);
});

test("a job joins the trace of the call that submitted it", async () => {
  const parent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
  const metadata = new Metadata();
  metadata.set("traceparent", parent);

  const { jobId } = await call(plain, RPC.submitJob, SUBMISSION, metadata);

  const { job } = value(await (await cluster.client()).getJob(jobId));
  expect(job?.spec?.env["TRACEPARENT"]).toBe(parent);
  await call(plain, RPC.cancelJob, { jobId });
});

function connected(address: string, tls = credentials.createInsecure()): MasterServiceClient {
  const named = { "grpc.ssl_target_name_override": "nl-cluster" };
  const client = new MasterServiceClient(address, tls, named);
  clients.push(client);
  return client;
}

async function connectedAs(user: string, role: Role): Promise<MasterServiceClient> {
  const { authority } = cluster;
  const now = Date.now() as UnixMillis;
  const leaf = value(await issueClientCertificate(authority, { user, role, now }));
  const pems = [authority.certificatePem, leaf.keyPem, leaf.certificatePem] as const;
  const [ca, key, certificate] = pems.map((pem) => Buffer.from(pem));
  return connected(cluster.addresses[0] ?? "", credentials.createSsl(ca, key, certificate));
}

function call<Req, Res>(
  client: MasterServiceClient,
  { path, requestSerialize, responseDeserialize }: Rpc<Req, Res>,
  request: Req,
  metadata = new Metadata(),
): Promise<Res> {
  const { promise, resolve, reject } = Promise.withResolvers<Res>();
  const codec = [requestSerialize, responseDeserialize] as const;
  client.makeUnaryRequest(path, ...codec, request, metadata, (error, answer) => {
    if (answer === undefined) reject(error);
    else resolve(answer);
  });
  return promise;
}

const rejection = <Req, Res>(rpc: Rpc<Req, Res>, request: Req): Promise<status | null> =>
  call(plain, rpc, request).then(
    () => null,
    (error: ServiceError) => error.code,
  );

/** Polls until the job reaches the state, as the Conductor SDK does. */
async function once(jobId: string, wanted: string): Promise<Job> {
  for (;;) {
    const { job } = await call(plain, RPC.getJobStatus, { jobId });
    const runs = cluster.nodes[0]?.tasks.running.includes(attemptId(jobId as JobId, 1)) === true;
    if (job?.status === wanted && (wanted !== "running" || runs)) return job;
  }
}

function finish(jobId: string, output: Buffer, exitCode: number): void {
  const tasks = cluster.nodes[0]?.tasks;
  const attempt = attemptId(jobId as JobId, 1);
  tasks?.write(attempt, output);
  tasks?.exit(attempt, exitCode);
}
