import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Client, Job } from "../../client/client.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let alice: Client;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  alice = await cluster.client({ user: "alice", role: "submitter" });
});
afterAll(() => cluster.stop());

const DEPLOY = { ...specOf("exit", "1"), name: "deploy", approve: "Deploy?" };
const FIXED = { ...DEPLOY, command: specOf("echo").command };

const jobById = async (id: string): Promise<Job> =>
  value(await alice.getJob(id)).job ?? expect.unreachable();

const firstStep = async (flowId: string): Promise<Job> =>
  value(await alice.getFlow(flowId)).steps[0]?.job ?? expect.unreachable();

async function submitted(): Promise<{ readonly flowId: string; readonly jobId: string }> {
  const flowId = newJobId();
  value(
    await alice.submitFlow({ flowId, name: "release", jobs: [{ name: "deploy", spec: DEPLOY }] }),
  );
  return { flowId, jobId: (await firstStep(flowId)).id };
}

test("an operator can approve another user's step, and the record names the operator", async () => {
  const { jobId } = await submitted();
  const bob = await cluster.client({ user: "bob", role: "submitter" });
  const olga = await cluster.client({ user: "olga", role: "operator" });
  const { waitingFor } = await jobById(jobId);

  const denied = await bob.approveJob(jobId);
  value(await olga.approveJob(jobId));

  expect(waitingFor).toBe(`waits for approval (nl approve ${jobId}): Deploy?`);
  expect(denied).toMatchObject({ error: { code: "forbidden" } });
  expect(await jobById(jobId)).toMatchObject({
    principal: "user/alice",
    approval: { decision: "approved", decidedBy: "user/olga" },
  });
  expect(await alice.rejectJob(jobId)).toMatchObject({
    error: { message: `job ${jobId} was already approved by olga` },
  });
});

type Options = Partial<Parameters<Client["rerunFlow"]>[0]>;
type Ids = Awaited<ReturnType<typeof submitted>>;

async function rerunFlow(
  { flowId: flow }: Ids,
  onlyFailed: boolean,
  options: Options = {},
): Promise<Job> {
  const request = { flow, newFlowId: newJobId(), onlyFailed, ...options };
  return firstStep(value(await alice.rerunFlow(request)).flowId);
}

async function rerunJob({ jobId }: Ids, spec: typeof DEPLOY | null): Promise<Job> {
  const request = { jobId, newJobId: newJobId(), spec, onlyFailed: false };
  return jobById(value(await alice.rerunJob(request)).jobId);
}

test.each<[string, (ids: Ids) => Promise<Job>]>([
  ["the flow", (ids) => rerunFlow(ids, false)],
  ["the failed steps", (ids) => rerunFlow(ids, true)],
  ["the flow from a step", (ids) => rerunFlow(ids, false, { fromSteps: ["deploy"] })],
  ["one step", (ids) => rerunFlow(ids, false, { onlyStep: "deploy" })],
  ["a changed flow", (ids) => rerunFlow(ids, true, { jobs: [{ name: "deploy", spec: FIXED }] })],
  ["the job", (ids) => rerunJob(ids, null)],
  [
    "the job, by a client that drops the field,",
    (ids) => rerunJob(ids, { ...DEPLOY, approve: "" }),
  ],
])("a rerun of %s needs a new approval", async (_, rerun) => {
  const ids = await submitted();
  value(await alice.approveJob(ids.jobId));
  value(await alice.waitJob(ids.jobId, AbortSignal.timeout(50_000)));

  expect(awaitsApproval(await rerun(ids))).toBe(true);
});

describe("the steps after an approval", () => {
  const step = (name: string, after: string, when: Dependency["when"] = "success") => ({
    name,
    spec: { ...specOf("exit", "0"), name, after: [{ job: after, when }] },
  });
  const GATE = { name: "gate", spec: { ...specOf("exit", "0"), name: "gate", approve: "Go?" } };
  const LATER = [
    step("deploy", "gate"),
    step("verify", "deploy"),
    step("alarm", "gate", "failure"),
  ];
  const REJECTED = { error: { message: expect.stringMatching(/gate .*which was rejected/) } };

  async function started(jobs = [GATE, ...LATER]) {
    const flowId = newJobId();
    const flow = value(await alice.submitFlow({ flowId, name: "gated", jobs }));
    const id = (name: string): string => flow.jobs.find((job) => job.name === name)?.jobId ?? "";
    return { flowId, id };
  }
  const finished = (id: string) => alice.waitJob(id, AbortSignal.timeout(50_000));
  const rerun = (jobId: string) =>
    alice.rerunJob({ jobId, newJobId: newJobId(), spec: null, onlyFailed: false });
  const rerunSteps = (flow: string, options: Options) =>
    alice.rerunFlow({ flow, newFlowId: newJobId(), onlyFailed: false, ...options });

  test("cannot be rerun alone after a rejection, except for an alarm", async () => {
    const { id } = await started();
    value(await alice.rejectJob(id("gate")));
    value(await finished(id("alarm")));

    expect(await rerun(id("deploy"))).toMatchObject(REJECTED);
    expect(await rerun(id("verify"))).toMatchObject(REJECTED);
    expect(await rerun(id("alarm"))).toMatchObject({ ok: true });
  });

  test("wait for a new request, or are rejected if they would not", async () => {
    const { id } = await started();
    value(await alice.rejectJob(id("gate")));
    const gate = value(await rerun(id("gate"))).jobId;

    const early = await rerun(id("verify"));
    const deploy = value(await rerun(id("deploy"))).jobId;
    value(await alice.rejectJob(gate));

    expect(early).toMatchObject({ error: { hint: `approve it first: nl approve ${gate}` } });
    expect(await jobById(deploy)).toMatchObject({ state: "failed", reason: "dependency" });
  });

  test("follow the latest decision, also in a rerun of a rerun", async () => {
    const { id } = await started();
    value(await alice.approveJob(id("gate")));
    value(await finished(id("verify")));
    const deploy = value(await rerun(id("deploy"))).jobId;
    value(await finished(deploy));

    value(await alice.rejectJob(value(await rerun(id("gate"))).jobId));

    expect(await rerun(deploy)).toMatchObject(REJECTED);
  });

  test.each(["gate", "gate, deploy", "deploy, gate", "deploy"])(
    "cannot be rerun after a rejection and the removal of %s",
    async (removed) => {
      const { flowId, id } = await started();
      value(await alice.rejectJob(id("gate")));
      value(await finished(id("alarm")));
      const outside = await started([step("publish", id("gate"))]);

      for (const name of removed.split(", ")) value(await alice.removeJob(id(name)));

      const MISSING = { error: { message: expect.stringMatching(/approval|rejected/) } };
      expect(await rerun(id("verify"))).toMatchObject(MISSING);
      expect(await rerunSteps(outside.flowId, {})).toMatchObject(MISSING);
      expect(await rerunSteps(flowId, { onlyStep: "verify" })).toMatchObject({ ok: false });
      expect(await rerun(id("alarm"))).toMatchObject({ ok: true });
    },
  );

  test("can be rerun once a new request replaces the removed one", async () => {
    const { id } = await started();
    value(await alice.rejectJob(id("gate")));
    value(await alice.approveJob(value(await rerun(id("gate"))).jobId));

    value(await alice.removeJob(id("gate")));

    expect(await rerun(id("deploy"))).toMatchObject({ ok: true });
  });

  test("do not regain an earlier approval when a later rejection is removed", async () => {
    const { id } = await started();
    value(await alice.approveJob(id("gate")));
    value(await finished(id("verify")));
    const rejected = value(await rerun(id("gate"))).jobId;
    value(await alice.rejectJob(rejected));

    const early = await alice.removeJob(rejected);
    for (const job of [id("gate"), rejected]) value(await alice.removeJob(job));

    expect(early).toMatchObject({ error: { hint: `remove that job first: nl rm ${id("gate")}` } });
    expect(await rerun(id("deploy"))).toMatchObject({ error: { code: "expired" } });
  });

  test("differ from those after a removed job that needed none, which can be rerun", async () => {
    const first = { ...GATE, spec: { ...specOf("exit", "1"), name: "gate" } };
    const { id } = await started([first, ...LATER]);
    value(await finished(id("alarm")));

    for (const name of ["deploy", "gate"]) value(await alice.removeJob(id(name)));

    expect(await rerun(id("verify"))).toMatchObject({ ok: true });
  });

  test("cannot be rerun in a flow that depends on a rejected job outside it", async () => {
    const gate = (await started([GATE])).id("gate");
    const { flowId } = await started([step("deploy", gate)]);
    value(await alice.rejectJob(gate));

    expect(await rerunSteps(flowId, {})).toMatchObject(REJECTED);
  });

  test("cannot run alone if the new definition adds the approval", async () => {
    const { flowId, id } = await started([
      { ...GATE, spec: { ...GATE.spec, approve: "" } },
      ...LATER,
    ]);
    value(await finished(id("verify")));
    const jobs = [GATE, ...LATER];

    expect(await rerunSteps(flowId, { onlyStep: "deploy", jobs })).toMatchObject({
      error: { message: "step deploy comes after gate, which now needs an approval" },
    });
  });
});
