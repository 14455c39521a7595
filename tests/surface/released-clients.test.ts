import { afterAll, expect, test } from "bun:test";
import { LiveCluster, value } from "../../engine/api/testing/live-cluster.ts";
import { attemptId, type JobId, type UnixMillis } from "../../engine/model/ids.ts";
import { issueClientCertificate } from "../../engine/security/certificates/certificates.ts";
import { until } from "../cluster/harness/until.ts";
import * as first from "./client-0f29857.ts";
import * as fourth from "./client-1.0.0.ts";
import * as fifth from "./client-1.1.0.ts";
import * as sixth from "./client-1.2.0.ts";
import * as seventh from "./client-1.3.0.ts";
import * as eighth from "./client-1.4.0.ts";
import * as ninth from "./client-1.5.0.ts";
import * as tenth from "./client-1.6.0.ts";
import * as second from "./client-a5f305d4.ts";
import * as third from "./client-e7a266bd.ts";

const cluster = await LiveCluster.start(1);
afterAll(() => cluster.stop());
const { tasks } = await cluster.leader();
const admin = { user: "alice", role: "admin", now: Date.now() as UnixMillis } as const;
const { certificatePem: cert, keyPem: key } = value(
  await issueClientCertificate(cluster.authority, admin),
);
const options = {
  addresses: cluster.addresses,
  credentials: { ca: cluster.authority.certificatePem, cert, key },
  requestTimeoutMillis: 10_000,
};

async function finishFirstJob(): Promise<void> {
  const attempt = attemptId("000000000001" as JobId, 1);
  await until("the first job runs", () => tasks.running.includes(attempt));
  tasks.write(attempt, Buffer.from("hello"));
  tasks.exit(attempt, 0);
}

test("a program written against the client of 0f29857 keeps working", async () => {
  const [ran] = await Promise.all([first.runJobs(options), finishFirstJob()]);

  expect(ran).toEqual({
    failures: [],
    state: "completed",
    output: "hello",
    listed: 3,
    env: { A: "1" },
    cancelled: true,
    watched: "snapshot",
  });
  expect(await first.usePool(options)).toEqual({ nodeId: "n1", output: "hello", saved: true });
  expect(await first.administer(options)).toEqual({
    rejections: [true, true, true],
    counts: [1, 1, 1],
    saved: true,
  });
});

test("a program written against the client of a5f305d4 keeps working", async () => {
  expect(await second.submitSpecs(options)).toEqual({ workdir: "/", flows: 1 });
  expect(await second.administer(options)).toEqual({
    name: "greet",
    secrets: ["key"],
    role: "admin",
  });
});

test("a program written against the clients of e7a266bd keeps working", async () => {
  expect(await third.runFlows(options)).toEqual({ flows: 2, shmBytes: 1 << 20 });
  expect(await third.useSchedules(options)).toEqual({ names: 1 });
  expect(await third.administer(options)).toEqual({ hasQuota: true, timeoutMillis: 120_000 });
  expect(await third.useRest(options)).toEqual({
    isSame: true,
    state: "cancelled",
    missing: "not_found",
  });
});

test("a program written against the clients of 1.0.0 keeps working", async () => {
  expect(await fourth.approveAndRerun(options)).toEqual({
    description: "Deploys the site",
    lostAfterMillis: 600_000,
    rejectedState: "cancelled",
    actions: ["keep", "run"],
  });
  expect(await fourth.useTriggers(options)).toEqual({ needs: ["extract"], except: ["2030-01-01"] });
  expect(await fourth.administer(options)).toEqual({
    onLost: "wait",
    slurmJobs: 0,
    hasNewIds: true,
  });
  expect(await fourth.useRest(options)).toEqual({ state: "cancelled", noteCount: 1 });
});

test("a program written against the client of 1.1.0 keeps working", async () => {
  expect(await fifth.pauseAndResume(options)).toEqual({ message: "Patching", wasResumed: true });
  expect(await fifth.findRun(options)).toEqual({
    project: "reports",
    isFound: true,
    cancelledBy: "user/alice",
  });
});

test("a program written against the client of 1.2.0 keeps working", async () => {
  expect(await sixth.manageTeam(options)).toEqual({
    teams: [{ name: "data", members: ["alice"] }],
    remaining: [],
  });
  expect(await sixth.readRunRecord(options)).toEqual({
    effects: ["unplaceable"],
    keepRuns: 5,
    runs: [{ state: "cancelled", timezone: "Europe/Paris" }],
  });
  expect(await sixth.administer(options)).toEqual({
    receivers: [],
    host: "",
    eventCount: 1,
    nodeCount: 1,
  });
});

test("a program written against the client of 1.3.0 keeps working", async () => {
  expect(await seventh.carryResult(options)).toEqual({
    effects: ["shared", "unplaceable"],
    definition: { cron: "0 0 1 1 *; 0 0 1 7 *", team: "loaders", doneBy: "07:00", failingRuns: 3 },
    job: { carry: true, emptyOnExit: 99 },
    carried: "41",
    runs: [{ state: "cancelled", previousResult: "41" }],
    lastSuccess: "not_found",
  });
  expect(await seventh.administer(options)).toEqual({
    role: "viewer",
    isLink: true,
    teams: [{ name: "readers", members: ["bea"] }],
    zoneCount: 0,
  });
});

test("a program written against the client of 1.4.0 keeps working", async () => {
  expect(await eighth.undoRemoval(options)).toEqual({
    changes: [{ number: 1, kind: "removed", by: "user/alice", obstacle: "" }],
    remindMillis: 86_400_000,
  });
  expect(await eighth.unsetCursor(options)).toEqual({
    cursors: ["41", undefined],
    jobCount: 2,
    isHeld: false,
    remarks: [],
    machineCount: 0,
    isStopped: true,
  });
  expect(await eighth.divideUpload(options)).toEqual({
    mayDivide: true,
    hasMatch: false,
    isListHash: true,
  });
  expect(await eighth.administer(options)).toEqual({
    personal: true,
    vote: "not_found",
    listsOthers: true,
  });
});

test("a program written against the client of 1.5.0 keeps working", async () => {
  expect(await ninth.undoPause(options)).toEqual({
    changesPause: true,
    states: ["paused", "new"],
    doneFrom: "22:00",
    accept: "empty-retry,held-cursor",
    owedRuns: [],
  });
  expect(await ninth.declareResumes(options)).toEqual({
    memoryWarning: undefined,
    resumes: true,
    attempts: [],
  });
});

test("a program written against the client of 1.6.0 keeps working", async () => {
  const end = Date.now() + 3_600_000;

  expect(await tenth.pauseUntil(options, end)).toEqual({
    pauses: [end, undefined],
    state: "paused",
    effects: [],
    fields: ["required", true, "alice", "process"],
  });
});
