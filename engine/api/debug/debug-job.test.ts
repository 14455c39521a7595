import { afterAll, beforeAll, expect, test } from "bun:test";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NO_NOTIFICATIONS } from "../../model/notifications/notification-settings.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let bob: GrpcClient;
beforeAll(async () => {
  const notifications = { ...NO_NOTIFICATIONS, command: "true" };
  cluster = await LiveCluster.start(1, { node: { notifications } });
  await cluster.leader();
  bob = await cluster.client({ user: "bob", role: "submitter" });
});
afterAll(() => cluster.stop());

const finished = async (jobId: string) =>
  value(await bob.waitJob(jobId, AbortSignal.timeout(50_000)));

async function failedJob(change: Partial<JobSpec> = {}): Promise<string> {
  const spec = { ...specOf("exit", "1"), ...change };
  return (await finished(value(await bob.submitJob({ jobId: newJobId(), spec })).jobId)).id;
}

const debug = (jobId: string, { client = bob, withSecrets = false } = {}) =>
  client.call(JobsService.debugJob, { jobId, newJobId: newJobId(), withSecrets });

/** Ends the debug job, and returns it. */
async function debugged(jobId: string, withSecrets = false) {
  const started = value(await debug(jobId, { withSecrets }));
  value(await bob.cancelJob(started.jobId));
  return { ...(await finished(started.jobId)), command: started.command };
}

test("a debug job has the variables and limits of an element, and none of its effects", async () => {
  const array = await failedJob({
    command: ["exit", "{}"],
    env: { STAGE: "test" },
    labels: { project: "etl", batch: "7" },
    array: { count: 2, maxParallel: 0, items: ["0", "3"], only: [], placeholders: true },
    retries: { count: 1, backoffMillis: 0, maxBackoffMillis: 0, onExit: [], notOnExit: [] },
    notify: [{ to: "command", when: "any", secret: "" }],
    concurrency: { key: "deploy", overlap: "replace" },
  });
  const element = await finished(`${array}/1`);

  const { spec, command } = await debugged(element.id);

  expect(command).toEqual(["exit", "3"]);
  expect(spec?.env).toMatchObject({ STAGE: "test", NL_ARRAY_ITEM: "3", NL_ARRAY_ID: array });
  expect(spec?.labels).toEqual({ project: "etl", "nl.debug": element.id });
  expect(spec).toMatchObject({ pids: 8, retries: { count: 0 }, notify: [], interactive: true });
  expect([spec?.array, spec?.concurrency]).toEqual([undefined, undefined]);
});

test("a debug job that fails changes no flow, history or dead letter", async () => {
  const jobs = [{ name: "merge", spec: { ...specOf("exit", "1"), name: "merge" } }];
  const { flowId } = value(await bob.submitFlow({ flowId: newJobId(), name: "etl", jobs }));
  const step = await finished(value(await bob.getFlow(flowId)).steps[0]?.job?.id ?? "");
  const observed = async () => ({
    steps: value(await bob.getFlow(flowId)).steps,
    runs: value(await bob.getHistory()).runs,
    deadLetters: value(await bob.listJobs({ deadLetters: true })).jobs,
  });
  const before = await observed();
  const { tasks } = await cluster.leader();
  Object.assign(tasks, { runMillis: 1, exitCode: 1 });

  const job = await finished(value(await debug(step.id)).jobId);
  tasks.runMillis = null;

  expect(job).toMatchObject({ state: "failed", spec: { env: { NL_FLOW_ID: flowId } } });
  expect(await observed()).toEqual(before);
});

test("secrets are given only on request, and only while the owner may use them", async () => {
  const root = await cluster.client({ user: "root" });
  const secret = { name: "db", value: Buffer.from("x") };
  value(await root.setSecret({ ...secret, users: ["bob"] }));
  const secrets = [{ name: "db", variable: "DB" }];
  const jobId = await failedJob({ secrets });

  expect((await debugged(jobId, true)).spec?.secrets).toEqual(secrets);
  value(await root.setSecret({ ...secret, users: ["eve"] }));
  expect(await debug(jobId, { withSecrets: true })).toMatchObject({ error: { code: "forbidden" } });
  expect((await debugged(jobId)).spec?.secrets).toEqual([]);
});

test("rejects another user's job, an array, an unfinished job and deleted inputs", async () => {
  const client = await cluster.client({ user: "root" });
  const array = await failedJob({ array: { count: 1, maxParallel: 0, items: [], only: [] } });
  const live = value(await bob.submitJob({ jobId: newJobId(), spec: specOf("hold") })).jobId;
  const source = await failedJob({ command: ["exit", "0"], result: "out" });
  const consumer = await failedJob({ after: [{ job: source, when: "success" }] });
  value(await bob.removeJob(source));

  const results = [debug(consumer, { client }), debug(array), debug(live), debug(consumer)];

  expect((await Promise.all(results)).map((one) => !one.ok && one.error.message)).toEqual([
    expect.stringContaining("only its owner"),
    expect.stringContaining("is an array"),
    expect.stringContaining("has not finished"),
    expect.stringContaining("has been deleted"),
  ]);
});
