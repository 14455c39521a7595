import { afterAll, beforeAll, expect, test } from "bun:test";
import { RerunOptions } from "../../../proto/gen/nl/v1/flows.ts";
import type { Client, Job } from "../../client/client.ts";
import { awaitsApproval } from "../../model/approval.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let alice: Client;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  alice = await cluster.client({ user: "alice", role: "submitter" });
}, 60_000);
afterAll(() => cluster.stop());

const DEPLOY = { ...specOf("exit", "1"), name: "deploy", approve: "Deploy?" };
const FIXED = specToMessage({ ...DEPLOY, command: specOf("echo").command });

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

type Ids = Awaited<ReturnType<typeof submitted>>;

async function rerunFlow(
  { flowId: flow }: Ids,
  onlyFailed: boolean,
  options: Partial<RerunOptions> = {},
): Promise<Job> {
  const request = {
    flow,
    newFlowId: newJobId(),
    onlyFailed,
    options: RerunOptions.create(options),
  };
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
