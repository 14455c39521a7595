import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { ReadArtifactsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { Client } from "../../client/client.ts";
import { assert } from "../../lib/assert.ts";
import type { JobSpec, NotifyWhen } from "../../model/job-spec.ts";
import { parseSchedule } from "../../schedules/documents/schedule-document.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let client: Client;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  client = await cluster.client();
});
afterAll(() => cluster.stop());

const SUCCEEDS = specOf("echo");
const FAILS = specOf("exit", "3");
const NEVER_STARTS = { ...SUCCEEDS, require: ["node=absent"] };
const CLEANUP = { ...SUCCEEDS, isFinally: true };

const after = (conditions: Readonly<Record<string, NotifyWhen>>): JobSpec => ({
  ...SUCCEEDS,
  after: Object.entries(conditions).map(([job, when]) => ({ job, when })),
});

async function submit(steps: Readonly<Record<string, JobSpec>>): Promise<string> {
  const flowId = newJobId();
  const jobs = Object.entries(steps).map(([name, spec]) => ({ name, spec: { ...spec, name } }));
  value(await client.submitFlow({ flowId, name: "test", jobs }));
  return flowId;
}

async function finished(id: string) {
  for (const { job } of value(await client.getFlow(id)).steps) {
    await client.waitJob(job?.id ?? "", AbortSignal.timeout(50_000));
  }
  return value(await client.getFlow(id));
}

async function rerun(flow: string, onlyFailed: boolean) {
  await finished(flow);
  const newFlowId = newJobId();
  const { jobs } = value(await client.rerunFlow({ flow, newFlowId, onlyFailed }));
  return { id: newFlowId, names: jobs.map(({ name }) => name) };
}

test("a name means the caller's own flow, even if another user's is newer", async () => {
  const own = await submit({ work: FAILS });
  await finished(own);
  const other = newJobId();
  const ann = await cluster.client({ user: "ann" });
  const bob = await cluster.client({ user: "bob" });
  const jobs = [{ name: "work", spec: SUCCEEDS }];

  value(await ann.submitFlow({ flowId: other, name: "test", jobs }));

  const request = { flow: "test", newFlowId: newJobId(), onlyFailed: true, dryRun: true };
  expect(value(await client.getFlow("test")).flow?.id).toBe(own);
  expect(value(await client.rerunFlow(request)).plan?.earlierFlowId).toBe(own);
  expect(value(await ann.getFlow("test")).flow?.id).toBe(other);
  expect(value(await bob.getFlow("test")).flow?.id).toBe(other);
});

describe("a rerun of the failed steps", () => {
  const steps = {
    build: SUCCEEDS,
    work: { ...FAILS, after: [{ job: "build", when: "success" }] },
    report: after({ work: "any" }),
    unneeded: after({ build: "failure" }),
    mixed: after({ build: "failure", work: "any" }),
    cleanup: CLEANUP,
  } as const;

  test("repeats what follows them, and stays a whole flow with step names", async () => {
    const first = await submit(steps);

    const second = await rerun(first, true);
    const third = await rerun(second.id, true);

    const { flow, steps: listed } = await finished(third.id);
    expect(third.names).toEqual(["work", "report", "mixed", "cleanup"]);
    expect(listed.map(({ name, after: names }) => `${name}: ${names}`)).toEqual([
      "build: ",
      "work: build",
      "report: work",
      "unneeded: build",
      "mixed: build,work",
      "cleanup: ",
    ]);
    expect(flow).toMatchObject({ state: "failed", failedStep: "work", rerunOf: second.id });
    expect(flow?.counts).toEqual({ completed: 3, failed: 1, skipped: 2 });
    expect(value(await client.listJobs({ flow: third.id })).jobs).toHaveLength(6);
    expect((await rerun(third.id, false)).names).toEqual(Object.keys(steps));
  });

  test("does not need the jobs that it keeps", async () => {
    const first = await submit(steps);
    const [build] = (await finished(first)).steps;
    value(await client.removeJob(build?.job?.id ?? ""));

    const { flow } = await finished((await rerun(first, true)).id);

    expect(flow?.counts).toEqual({ completed: 3, failed: 1, skipped: 2 });
  });

  test("is rejected if the only steps that did not complete were not needed", async () => {
    const flow = await submit({ work: SUCCEEDS, alarm: after({ work: "failure" }) });
    await finished(flow);

    const answer = await client.rerunFlow({ flow, newFlowId: newJobId(), onlyFailed: true });

    expect(answer).toMatchObject({ error: { code: "wrong_state" } });
  });
});

test("the leader times out a flow, and its finally step runs", async () => {
  const id = await submit({ work: { ...NEVER_STARTS, flowTimeoutMillis: 100 }, cleanup: CLEANUP });

  const { flow } = await finished(id);

  expect(flow).toMatchObject({ state: "failed", timedOut: true });
  expect(flow?.counts).toEqual({ cancelled: 1, completed: 1 });
});

test("a waiting finally step answers a cancel with the code that released clients ignore", async () => {
  const id = await submit({ work: NEVER_STARTS, cleanup: CLEANUP });
  const [work, cleanup] = value(await client.getFlow(id)).steps.map(({ job }) => job);

  const answer = await client.cancelJob(cleanup?.id ?? "");
  value(await client.cancelJob(work?.id ?? ""));

  expect(cleanup?.waitingFor).toBe(`waits for work (${work?.id}), an earlier step of its flow`);
  expect(answer).toMatchObject({ error: { code: "already_over" } });
  expect((await finished(id)).flow?.counts).toEqual({ cancelled: 1, completed: 1 });
});

test("the preview of a schedule names a changed timeout and a changed finally step", async () => {
  const schedule = (timeout: string, run: string) => {
    const steps = { jobs: { work: { run: "true" } }, finally: { cleanup: { run } } };
    const parsed = parseSchedule("etl", { every: "1d", timeout, ...steps });
    assert(parsed.ok, "the schedule is valid");
    return parsed.value;
  };
  value(await client.putSchedule(schedule("1h", "true"), false));

  const { fields } = value(await client.putSchedule(schedule("2h", "false"), true));

  expect(fields).toEqual(["timeout", "finally.cleanup.run"]);
});

test("a schedule's history names the newest flow of a run after its steps were rerun alone", async () => {
  const jobs = { a: { command: ["echo"] }, b: { command: ["echo"], after: "a" } };
  value(await client.putSchedule(value(parseSchedule("daily", { every: "1d", jobs })), false));
  value(await client.runSchedule("daily", newJobId()));
  await finished("daily");
  const newFlowId = newJobId();
  value(await client.rerunFlow({ flow: "daily", newFlowId, onlyFailed: false, onlyStep: "b" }));
  const jobId = (await finished(newFlowId)).steps[1]?.job?.id ?? "";

  value(await client.rerunJob({ jobId, newJobId: newJobId(), spec: null, onlyFailed: false }));

  const { schedule } = value(await client.getSchedule("daily"));
  expect(schedule?.history.map(({ flowId }) => flowId)).toEqual([newFlowId]);
});

test("a request for the artifacts of a skipped step does not suggest waiting", async () => {
  const { steps } = await finished(await submit({ a: FAILS, b: after({ a: "success" }) }));
  const request = ReadArtifactsRequest.fromPartial({ jobId: steps[1]?.job?.id ?? "" });

  const chunks = await Array.fromAsync(client.readArtifacts(request, AbortSignal.timeout(50_000)));

  expect(chunks).toMatchObject([
    { error: { code: "wrong_state", hint: `to see why: nl inspect ${request.jobId}` } },
  ]);
});

describe("a rerun with a new definition", () => {
  const fixed = [{ name: "work", spec: { ...SUCCEEDS, name: "work" } }];

  test("is rejected for an unknown step or another user, and a dry run starts nothing", async () => {
    const flow = await submit({ work: FAILS });
    await finished(flow);
    const request = { flow, newFlowId: newJobId(), onlyFailed: true, jobs: fixed };
    const admin = await cluster.client({ user: "bob" });

    const foreign = await admin.rerunFlow(request);
    const unknown = await client.rerunFlow({ ...request, fromSteps: ["wrok"] });
    const dryRun = await client.rerunFlow({ ...request, dryRun: true });

    expect(foreign).toMatchObject({ error: { code: "forbidden" } });
    expect(unknown).toMatchObject({ error: { message: "flow test has no step wrok" } });
    expect(value(dryRun).plan?.steps).toMatchObject([{ reason: "changed: command" }]);
    expect(value(await client.getFlow("test")).flow?.id).toBe(flow);
  });

  test.each(["build", "work"])("continues the run, not a later trial of %s", async (onlyStep) => {
    const flow = await submit({ build: FAILS, work: after({ build: "any" }) });
    await finished(flow);
    const jobs = [
      { name: "build", spec: SUCCEEDS },
      { name: "work", spec: after({ build: "any" }) },
    ];
    const trial = newJobId();
    value(await client.submitFlow({ flowId: trial, name: "test", jobs, onlyStep }));
    await finished(trial);

    const request = { flow: "test", newFlowId: newJobId(), onlyFailed: true, dryRun: true };

    expect(value(await client.rerunFlow(request)).plan?.earlierFlowId).toBe(flow);
    expect(value(await client.getFlow("test")).flow?.id).toBe(flow);
    expect(value(await client.getFlow(trial)).flow).toMatchObject({ id: trial, isStepTrial: true });
  });

  test("is rejected if the schedule has a new owner", async () => {
    const jobs = { a: { command: ["echo"] }, b: { command: ["echo"] } };
    const schedule = value(parseSchedule("owned", { every: "1d", jobs }));
    const admin = await cluster.client({ user: "bob" });
    const flow = newJobId();
    const scheduled = { schedule: "owned", at: 1, timezone: "UTC", anyTimeOfDay: false };
    value(await client.submitFlow({ flowId: flow, name: "owned", jobs: fixed, scheduled }));
    value(await admin.putSchedule(schedule, false));

    const request = { flow, newFlowId: newJobId(), onlyFailed: false, current: true };

    expect(await client.rerunFlow(request)).toMatchObject({
      error: { code: "forbidden", message: expect.stringContaining("now belongs to bob") },
    });
  });
});

test("a single step takes its inputs from the latest run with its date and parameters", async () => {
  const run = async (at: number, region: string, onlyStep?: string) => {
    const env = { NL_PARAM_region: region };
    const jobs = [
      { name: "a", spec: { ...SUCCEEDS, env } },
      { name: "b", spec: { ...after({ a: "success" }), env } },
    ];
    const scheduled = { schedule: "trial", at, timezone: "UTC", anyTimeOfDay: true };
    const flowId = newJobId();
    const response = await client.submitFlow({ flowId, name: "trial", jobs, scheduled, onlyStep });
    if (response.ok) await finished(flowId);
    return response;
  };
  const wanted = value(await run(1_000, "eu"));
  await run(1_000, "us");
  await run(86_400_000, "eu");

  const { plan, jobs } = value(await run(2_000, "eu", "b"));

  expect(plan?.earlierFlowId).toBe(wanted.flowId);
  expect(jobs.map(({ name }) => name)).toEqual(["b"]);
  expect(value(await client.getJob(wanted.jobs[1]?.jobId ?? "")).job?.state).toBe("completed");
  expect(await run(1_000, "asia", "b")).toMatchObject({ error: { code: "not_found" } });
});
