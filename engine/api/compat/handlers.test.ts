import { describe, expect, test } from "bun:test";
import { MasterServiceService } from "../../../proto/gen/compat/conductor.ts";
import { JobStatus, SchedulerServiceService } from "../../../proto/gen/compat/nomad_lite.ts";
import { LogEntry, Member } from "../../../proto/gen/nl/v1/cluster.ts";
import { VERSION_LABEL } from "../../model/jobs/template-labels.ts";
import { TRACE_VARIABLE } from "../../model/jobs/trace-ids.ts";
import { freePorts } from "../testing/live-cluster.ts";
import { listenPlainly } from "./grpc.ts";
import { uuidOf } from "./job-uuid.ts";
import { type Answers, CompatNode, ID, jobWith, nodeWith, SPEC } from "./testing/compat-node.ts";
import type { CompatOptions } from "./translated.ts";

const UUID = uuidOf(ID);
const NEW_ID = "0".repeat(ID.length);
const TYPED = { type: "t" };
const AGAIN = { type: "t", payload: Buffer.from(`nl:payload-of:${ID}`) };
const COMMAND = { command: "true" };

/** Each call with a valid request, and the native calls whose failure it tolerates. */
const CALLS: readonly (readonly [string, object?, string?])[] = [
  ["conductor submitJob", TYPED],
  ["conductor submitJob", AGAIN],
  ["conductor getJobStatus", { jobId: ID }],
  ["conductor listJobs"],
  ["conductor cancelJob", { jobId: ID }, "waitJob"],
  ["conductor listDlq"],
  ["conductor retryFromDlq", { jobId: ID }],
  ["conductor getClusterHealth"],
  ["conductor listWorkers"],
  ["nomad-lite submitJob", COMMAND, "getJob"],
  ["nomad-lite cancelJob", { jobId: UUID }, "waitJob"],
  ["nomad-lite getJobStatus", { jobId: UUID }],
  ["nomad-lite listJobs"],
  ["nomad-lite listJobs", { commandFilter: "a" }],
  ["nomad-lite getClusterStatus"],
  ["nomad-lite getRaftLogEntries"],
  ["nomad-lite transferLeadership"],
  ["nomad-lite drainNode"],
  ["GET /cluster/status"],
  ["GET /failover/status"],
  ["GET /api/cluster"],
  ["GET /api/jobs"],
  ["POST /api/jobs", COMMAND, "getJob"],
  [`DELETE /api/jobs/${UUID}`, {}, "waitJob"],
];

test("each call of both protocols is in the table, or is a stream or a worker's", () => {
  const names = [
    ...Object.keys(MasterServiceService).map((name) => `conductor ${name}`),
    ...Object.keys(SchedulerServiceService).map((name) => `nomad-lite ${name}`),
  ];

  const others = names.filter((name) => !CALLS.some(([line]) => line === name));

  expect(others.map((name) => name.split(" ")[1]).sort()).toEqual([
    "heartbeat",
    "joinCluster",
    "registerWorker",
    "reportResult",
    "streamJobs",
  ]);
});

describe.each(CALLS.map(([line, request = {}, tolerated]) => [line, request, tolerated] as const))(
  "%s %j",
  (line, request, tolerated) => {
    test("reports the failure of each native call that it needs", async () => {
      const working = new CompatNode();
      const { error, success = true } = Object(await working.send(line, request));
      expect([error || null, success]).toEqual([null, true]);

      for (const [at, { name }] of working.calls.entries()) {
        const node = new CompatNode();
        node.failsAt = at;
        const { error } = Object(await node.send(line, request));
        expect(error ?? null).toBe(name === tolerated ? null : `${name} failed`);
      }
    });

    test("is served only while its protocol is enabled", async () => {
      const isConductor = /^conductor|status$/.test(line);
      const node = new CompatNode({}, { clients: [isConductor ? "nomad-lite" : "conductor"] });

      expect(await node.send(line, request)).toEqual({ status: 404 });
    });
  },
);

const TRACE = `00-${"1".repeat(32)}-${"1".repeat(16)}-01`;

test.each<[string, object, string, object]>([
  ["conductor listJobs", {}, "listJobs", { states: [], deadLetters: false }],
  ["conductor listJobs", { statusFilter: "failed" }, "listJobs", { states: ["failed"] }],
  ["conductor listDlq", {}, "listJobs", { deadLetters: true }],
  [
    "conductor submitJob",
    { ...AGAIN, timeoutSeconds: 5 },
    "rerunJob",
    { spec: { timeoutMillis: 5_000 } },
  ],
  ["conductor submitJob", AGAIN, "rerunJob", { spec: { timeoutMillis: SPEC.timeoutMillis } }],
  ["nomad-lite listJobs", {}, "listJobs", { states: [], limit: 100 }],
  [
    "nomad-lite listJobs",
    { statusFilter: JobStatus.RUNNING },
    "listJobs",
    { states: ["assigned", "running"] },
  ],
  ["nomad-lite getRaftLogEntries", {}, "listLog", { startIndex: 1, limit: 100 }],
  [
    "nomad-lite getRaftLogEntries",
    { startIndex: 5, limit: 2 },
    "listLog",
    { startIndex: 5, limit: 2 },
  ],
  ["nomad-lite transferLeadership", {}, "transferLeader", { to: "" }],
  ["nomad-lite transferLeadership", { targetNodeId: 1 }, "transferLeader", { to: "n1" }],
  ["POST /api/jobs", { ...COMMAND, image: "alpine" }, "submitJob", { spec: { image: "alpine" } }],
])("%s passes %j on to %s", async (line, request, name, expected) => {
  const node = new CompatNode();

  await node.send(line, request);

  expect(node.requestsOf(name)).toMatchObject([expected]);
});

const of = (...nodes: readonly object[]): Answers => ({ listNodes: { nodes } });
const led = (leaderId: string, role = "follower"): Answers => ({
  getStatus: { nodeId: "n1", leaderId, role },
});
const MIXED = of(nodeWith(2, { status: "down" }), nodeWith(1), nodeWith(3, { roles: ["server"] }));
const DRAINED = nodeWith(1, { eligibility: "drained" });
const DONE = jobWith({ state: "completed", nodeId: "n1", startedAt: 1, finishedAt: 2 });
const ASSIGNED = jobWith({ state: "assigned", nodeId: "n1" });
const members = [{ seat: "voter" }, { seat: "voter", standby: true }, { seat: "learner" }].map(
  (one) => Member.create(one),
);
const entries = ["submit-jobs", "cancel-job", "cancel-job"].map((command) =>
  LogEntry.create({ command, summary: ID }),
);
const failure = (error: string, status?: number) => ({
  error: expect.stringContaining(error),
  ...(status && { status }),
});
const stopping = { message: expect.stringContaining("still stopping") };
const stopped = { message: expect.stringMatching(/cancelled$/) };

test.each<[string, object, Answers, object]>([
  [
    "conductor getClusterHealth",
    {},
    MIXED,
    { leaderAddress: "host1", isLeader: true, workerCount: 2, activeWorkerCount: 1 },
  ],
  [
    "conductor getClusterHealth",
    {},
    { ...MIXED, ...led("n3") },
    { leaderAddress: "host3", isLeader: false },
  ],
  ["conductor getClusterHealth", {}, of(nodeWith(1)), { activeWorkerCount: 1 }],
  ["conductor submitJob", TYPED, { reject: {} }, failure("denied")],
  ["conductor submitJob", AGAIN, {}, { jobId: NEW_ID }],
  ["conductor getJobStatus", { jobId: ID }, { getJob: { job: DONE } }, { job: { id: ID } }],
  ["GET /api/jobs", {}, { listJobs: { jobs: [DONE] }, readOutput: {} }, [{ output: "out" }]],
  ["POST /api/jobs", COMMAND, {}, { success: true, job_id: uuidOf(NEW_ID) }],
  ["conductor listWorkers", {}, MIXED, { total: 2 }],
  ["conductor listWorkers", { statusFilter: "failed" }, MIXED, { workers: [{ id: "n2" }] }],
  ["GET /failover/status", {}, MIXED, { active_workers: ["n1"], failed_workers: ["n2"] }],
  [
    "GET /cluster/status",
    {},
    { listMembers: { members } },
    { servers: ["Voter", "Nonvoter", "Nonvoter"].map((suffrage) => ({ suffrage })) },
  ],
  ["conductor submitJob", {}, {}, failure("type: is required")],
  ["conductor submitJob", { ...AGAIN, type: "other" }, {}, failure("not of type other")],
  [
    "conductor submitJob",
    AGAIN,
    { getJob: { job: jobWith({ spec: { ...SPEC, network: "?" } }) } },
    failure("network"),
  ],
  ["conductor submitJob", TYPED, { submitNewer: "indefinite" }, failure("it may run twice")],
  [
    "conductor submitJob",
    TYPED,
    {
      submitNewer: {
        outcomes: [
          {
            jobId: ID,
            existed: false,
            index: 0,
            failure: { code: "quota_exceeded", message: "full", hint: "", retryAfterMillis: 0 },
          },
        ],
      },
    },
    failure("full"),
  ],
  ["conductor getJobStatus", { jobId: ID }, { getJob: {} }, failure("not found")],
  ["conductor retryFromDlq", { jobId: ID }, { getJob: { job: DONE } }, failure("only failed jobs")],
  ["conductor cancelJob", { jobId: ID }, { cancelJob: { state: "cancelled" } }, stopped],
  ["conductor cancelJob", { jobId: ID }, { waitJob: { job: DONE } }, stopped],
  ["conductor cancelJob", { jobId: ID }, { waitJob: { job: ASSIGNED } }, stopping],
  ["conductor cancelJob", { jobId: ID }, { waitJob: "timed_out" }, stopping],
  ["conductor listJobs", Buffer.of(0x0a, 0xff), {}, failure("decode")],
  [
    "conductor listJobs",
    { limit: 2 },
    { listJobs: { jobs: [DONE], nextCursor: "more" } },
    { jobs: [{}, {}] },
  ],
  ["nomad-lite submitJob", { command: " " }, {}, failure("must have 1 to 1024 bytes")],
  ["nomad-lite submitJob", { command: "é".repeat(513) }, {}, failure("not 1026")],
  [
    "nomad-lite submitJob",
    COMMAND,
    { getJob: { job: jobWith({ submittedAt: 5 }) } },
    { createdAtMs: 5 },
  ],
  ["nomad-lite submitJob", COMMAND, { getJob: "no_leader" }, { createdAtMs: 9 }],
  ["nomad-lite cancelJob", { jobId: "x" }, {}, failure("must be a UUID")],
  [
    "nomad-lite cancelJob",
    { jobId: UUID },
    { cancelJob: "already_over", getJob: { job: DONE } },
    failure("job is already completed"),
  ],
  [
    "nomad-lite cancelJob",
    { jobId: UUID },
    { cancelJob: "already_over", getJob: { job: ASSIGNED } },
    failure("cancelJob failed"),
  ],
  [
    "nomad-lite cancelJob",
    { jobId: UUID },
    { cancelJob: "already_over", getJob: "no_leader" },
    failure("cancelJob failed"),
  ],
  [
    "nomad-lite cancelJob",
    { jobId: UUID },
    { cancelJob: "no_leader", getJob: { job: DONE } },
    failure("cancelJob failed"),
  ],
  ["nomad-lite getJobStatus", { jobId: "x" }, {}, failure("must be a UUID")],
  [
    "nomad-lite getJobStatus",
    { jobId: UUID },
    { ...MIXED, getJob: { job: DONE } },
    { assignedWorker: 1, executedBy: 1 },
  ],
  [
    "nomad-lite getJobStatus",
    { jobId: UUID },
    { getJob: { job: ASSIGNED } },
    { assignedWorker: 1, executedBy: 0 },
  ],
  [
    "nomad-lite getClusterStatus",
    {},
    MIXED,
    { leaderId: 1, nodes: [true, false, true].map((isAlive) => ({ isAlive })) },
  ],
  [
    "nomad-lite getClusterStatus",
    {},
    { ...MIXED, ...led("") },
    { leaderId: 0, nodes: [true, false, false].map((isAlive) => ({ isAlive })) },
  ],
  [
    "nomad-lite getRaftLogEntries",
    {},
    { listLog: { entries } },
    { entries: [{ command: { commandType: { value: COMMAND } } }, {}, {}] },
  ],
  [
    "nomad-lite getRaftLogEntries",
    {},
    { listLog: { entries }, getJob: "not_found" },
    { entries: [{ command: { commandType: { value: { command: ID } } } }, {}, {}] },
  ],
  ["nomad-lite transferLeadership", { targetNodeId: 9 }, {}, failure("node 9 not found")],
  [
    "nomad-lite drainNode",
    {},
    of(nodeWith(2, { eligibility: "drained" }), nodeWith(1, { eligibility: "draining" })),
    { success: false },
  ],
  ["nomad-lite drainNode", {}, of(DRAINED, nodeWith(2)), { success: false }],
  ["nomad-lite drainNode", {}, { ...of(DRAINED, nodeWith(2)), ...led("n2") }, { success: true }],
  [
    "nomad-lite drainNode",
    {},
    of(DRAINED, nodeWith(2, { roles: ["worker"] }), nodeWith(3, { liveness: "lost" })),
    { success: true },
  ],
  ["GET /api/cluster", {}, {}, { role: "leader", leader_id: 1 }],
  ["GET /api/cluster", {}, led("", "precandidate"), { role: "candidate", leader_id: null }],
  [
    "GET /api/jobs",
    {},
    { listJobs: { jobs: [DONE, jobWith({ ...ASSIGNED, detail: "pulling" })] } },
    [
      {
        status: "completed",
        executed_by: 1,
        output: null,
        error: null,
        completed_at: new Date(2).toISOString(),
      },
      { status: "running", executed_by: null, error: "pulling", completed_at: null },
    ],
  ],
  ["POST /api/jobs", {}, {}, failure("command", 400)],
  ["POST /api/jobs", { command: "a".repeat(20_000) }, {}, failure("larger than", 413)],
  [`DELETE /api/jobs/${UUID}`, {}, {}, { success: true }],
  [`DELETE /api/jobs/${UUID}`, {}, { cancelJob: "already_over" }, { status: 400 }],
  [`DELETE /api/jobs/${UUID}`, {}, { cancelJob: "not_found" }, { status: 404 }],
])("%s answers as its clients expect, case %#", async (line, request, answers, expected) => {
  expect(await new CompatNode(answers).send(line, request)).toMatchObject(expected);
});

test("the log reads only the jobs that it submits", async () => {
  const node = new CompatNode({ listLog: { entries } });

  await node.send("nomad-lite getRaftLogEntries");

  expect(node.requestsOf("getJob")).toHaveLength(1);
});

test.each([
  [{ traceparent: TRACE }, { [TRACE_VARIABLE]: TRACE }],
  [{ traceparent: "invalid" }, {}],
  [{}, {}],
])("a job that is submitted with %j gets the variables %j", async (headers, env) => {
  const node = new CompatNode();

  await node.send("nomad-lite submitJob", COMMAND, headers);

  expect(Object(node.requestsOf("submitJob")[0]).spec.env).toEqual(env);
});

test.each<[string, Record<string, string>, number | null, string | undefined]>([
  ["conductor listJobs", {}, 1, "nomad-lite"],
  ["conductor listJobs", { authorization: "Bearer valid" }, 1, "ann"],
  ["conductor listJobs", { authorization: "Bearer other" }, 1, undefined],
  ["GET /api/jobs", {}, 1, "nomad-lite"],
  ["GET /api/jobs", {}, null, undefined],
  ["GET /api/jobs", { forwarded: "by another machine" }, 1, undefined],
  ["GET /api/jobs", { authorization: "Bearer valid" }, 1, "ann"],
  ["GET /api/jobs", { authorization: "Bearer other" }, 1, undefined],
  ["GET /api/jobs", { cookie: "nl-c1=valid" }, 1, "ann"],
])("%s with %j and the plain port %p calls as %p", async (line, headers, plainPort, name) => {
  const node = new CompatNode({}, { plainPort });

  const { error } = Object(await node.send(line, {}, headers));

  expect(Object(node.calls[0]?.caller.principal).name).toBe(name);
  expect(error === undefined).toBe(name !== undefined);
});

test.each([
  [{}, "listJobs failed (use a certificate, or change the node's --compat-role)"],
  [{ authorization: "Bearer valid" }, "listJobs failed"],
])("a denial of the caller %j reads %p", async (headers, error) => {
  const node = new CompatNode({ listJobs: "forbidden" });

  expect(await node.send("conductor listJobs", {}, headers)).toEqual({ error });
});

test.each([
  ["nl", "https://example.com", "bridge"],
  ["nl", "", SPEC.network],
  ["of a user", "https://example.com", SPEC.network],
])(
  "a type with the version %p and the URL %p gets the network %p",
  async (version, url, network) => {
    const spec = { ...SPEC, labels: { [VERSION_LABEL]: version }, env: { NL_PARAM_url: url } };
    const node = new CompatNode({ renderTemplate: { spec } });

    await node.send("conductor submitJob", TYPED);

    expect(node.requestsOf("submitNewer")).toMatchObject([{ jobs: [{ spec: { network } }] }]);
  },
);

test("the port without TLS is taken only while it is free", async () => {
  const [port = 0] = await freePorts(1);
  const settings = { clients: [], plainPort: port, role: "viewer" } as const;
  const listen = () => listenPlainly(port, settings, {} as CompatOptions);

  const other = Bun.listen({ hostname: "127.0.0.1", port, socket: { data: () => {} } });
  const whileTaken = await listen();
  other.stop(true);
  const whileFree = await listen();
  whileFree?.stop();

  expect([whileTaken, whileFree === null]).toEqual([null, false]);
});
