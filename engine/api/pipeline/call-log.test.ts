import { afterAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { credentials, Metadata } from "@grpc/grpc-js";
import { MasterServiceClient, SubmitJobRequest } from "../../../proto/gen/compat/conductor.ts";
import { attemptId, type JobId, type NodeId } from "../../model/ids.ts";
import { traceIdOf } from "../../model/jobs/trace-ids.ts";
import type { Logger, LogValue } from "../../platform/logger.ts";
import { freePorts, LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

const TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
const TRACE_PARENT = `00-${TRACE_ID}-00f067aa0ba902b7-01`;

const calls: Readonly<Record<string, LogValue>>[] = [];
const logger: Logger = {
  isEnabled: () => true,
  log: (level, message, fields = {}) => {
    if (level === "debug" && message === "call") calls.push(fields);
  },
};
const [plainPort = 0] = await freePorts(1);
const compat = [{ clients: ["nomad-lite", "conductor"], plainPort, role: "viewer" }] as const;
const cluster = await LiveCluster.start(1, { compat, logger });
const { tasks } = await cluster.leader();
const admin = await cluster.client();
const { webAddress } = value(await admin.getStatus());
const conductor = new MasterServiceClient(`127.0.0.1:${plainPort}`, credentials.createInsecure());
const auditFile = join(cluster.directoryOf("n1" as NodeId), "audit/refused.jsonl");
const jobId = await completedJob();

afterAll(async () => {
  conductor.close();
  await cluster.stop();
});

describe("the debug log", () => {
  test("has the trace id of the job that a call or a stream names", async () => {
    await admin.getJob(jobId.slice(0, 8));
    await Array.fromAsync(admin.readOutput({ jobId }, AbortSignal.timeout(60_000)));

    const line = { by: "user/alice", code: "ok", job: jobId, traceId: traceIdOf(jobId, {}) };
    for (const method of ["Jobs/GetJob", "Jobs/ReadOutput"]) {
      expect(calls.findLast((call) => call["method"] === method)).toMatchObject(line);
    }
  });

  test("has the trace id that an HTTP caller sent, and otherwise a new one", async () => {
    await fetch(`${webAddress}/api/jobs`, { headers: { traceparent: TRACE_PARENT } });
    await fetch(`${webAddress}/api/jobs`, { headers: { traceparent: "invalid" } });

    const lists = calls.filter(({ method }) => method === "Jobs/ListJobs");
    expect(lists.map(({ traceId }) => traceId)).toEqual([
      TRACE_ID,
      expect.stringMatching(/^[0-9a-f]{32}$/),
    ]);
  });
});

test("another user's completed job has neither output nor an error for nomad-lite", async () => {
  const jobs = await (await fetch(`${webAddress}/api/jobs`)).json();

  expect(jobs).toMatchObject([{ status: "completed", output: null, error: null }]);
});

// The audit log counts the later denials of a caller, so these run last and then stop the node.
describe("denied calls", () => {
  test("a viewer's Conductor submission is denied as a submission", async () => {
    expect(await submitToConductor({})).toContain("may not submit jobs");
  });

  test("a rejected Conductor token is logged with the trace id that was sent", async () => {
    await submitToConductor({ authorization: "Bearer made-up", traceparent: TRACE_PARENT });

    const line = { by: "nobody", code: "unauthenticated", traceId: TRACE_ID };
    expect(calls).toContainEqual({ method: "MasterService/SubmitJob", ...line });
  });

  test("are audited in every API, in streams and in batches", async () => {
    const signal = AbortSignal.timeout(60_000);
    const submitter = (user: string) => cluster.client({ user, role: "submitter" });
    await fetch(`${webAddress}/v1/jobs`);
    await fetch(`${webAddress}/login?code=made-up`);
    await fetch(`${webAddress}/v1/jobs`, { headers: { origin: "https://other.example" } });
    await Array.fromAsync((await submitter("reader")).readOutput({ jobId }, signal));
    value(await admin.setSecret({ name: "key", value: Buffer.from("x"), users: [] }));
    const spec = { ...specOf("true"), secrets: [{ name: "key", variable: "" }] };
    await (await submitter("batcher")).submitJobs([1, 2].map(() => ({ jobId: newJobId(), spec })));
    await disableWhileWatching("watcher");
    await cluster.stopNode("n1" as NodeId);

    const lines = readFileSync(auditFile, "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    const by = (name: string) => lines.filter((line) => line.by === name);
    expect(by("nobody")).toMatchObject([
      { what: "MasterService/SubmitJob", outcome: "unauthenticated", count: 1 },
      { what: "HTTP", count: 3 },
    ]);
    expect(by("user/nomad-lite").at(-1).what).toContain("Jobs/SubmitJob");
    expect(by("user/reader")).toMatchObject([{ what: "Jobs/ReadOutput", outcome: "forbidden" }]);
    expect(by("user/batcher")).toMatchObject([{ what: "Jobs/SubmitJobs", outcome: "forbidden" }]);
    expect(by("user/watcher")).toMatchObject([{ what: "Watch/Watch", outcome: "forbidden" }]);
  });
});

async function completedJob(): Promise<JobId> {
  const id = newJobId();
  const attempt = attemptId(id, 1);
  value(await admin.submitJob({ jobId: id, spec: specOf("true") }));
  while (!tasks.running.includes(attempt)) await Bun.sleep(5);
  tasks.write(attempt, Buffer.from("private"));
  tasks.exit(attempt, 0);
  value(await admin.waitJob(id, AbortSignal.timeout(60_000)));
  return id;
}

/** Returns the error message. */
function submitToConductor(headers: Readonly<Record<string, string>>): Promise<string> {
  const request = SubmitJobRequest.fromPartial({ type: "test_sleep" });
  return new Promise((resolve) => {
    conductor.submitJob(request, Metadata.fromHttp2Headers(headers), (error) =>
      resolve(error?.message ?? ""),
    );
  });
}

async function disableWhileWatching(name: string): Promise<void> {
  const client = await cluster.client({ user: name, role: "viewer" });
  const [opened, denied] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const request = { jobs: true, nodes: false, status: false, jobId: "", finishedLimit: 1 };
  const watching = client.watch(request, ({ kind }) => {
    if (kind === "snapshot") opened.resolve();
    if (kind === "refused" || kind === "lost") denied.resolve();
  });
  await opened.promise;
  value(await admin.setUser({ name, role: "viewer", disabled: true }));
  await denied.promise;
  watching.stop();
}
