import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Client, Job } from "../../client/client.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let client: Client;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  client = await cluster.client();
});
afterAll(() => cluster.stop());

const specWith = (words: readonly string[], change: Partial<JobSpec>): JobSpec => ({
  ...specOf(...words),
  ...change,
});
const after = (...jobs: readonly string[]) => ({
  after: jobs.map((job) => ({ job, when: "success" as const })),
});
const over = async (id: string): Promise<Job> =>
  value(await client.waitJob(id, AbortSignal.timeout(50_000)));

/** Submits a flow and waits for its end. */
async function run(name: string, jobs: Readonly<Record<string, JobSpec>>): Promise<string> {
  const flowId = newJobId();
  const named = Object.entries(jobs).map(([job, spec]) => ({ name: job, spec }));
  value(await client.submitFlow({ flowId, name, jobs: named }));
  return flowId;
}

const statesOf = async (flow: string) => {
  const { steps } = value(await client.getFlow(flow));
  for (const { job } of steps) await over(job?.id ?? "");
  const { steps: ended } = value(await client.getFlow(flow));
  return Object.fromEntries(ended.map(({ name, job }) => [name, job?.state]));
};

describe("flows", () => {
  test("run in dependency order, and can rerun their failed jobs", async () => {
    const id = await run("nightly", {
      merge: specWith(["echo"], after("shards")),
      shards: specWith(["exit", "3"], after("build")),
      build: specOf("echo"),
    });
    expect(await statesOf(id)).toEqual({
      build: "completed",
      shards: "failed",
      merge: "cancelled",
    });

    const newFlowId = newJobId();
    const again = { flow: "nightly", newFlowId, onlyFailed: true };
    value(await client.rerunFlow(again));
    expect(value(await client.rerunFlow(again)).existed).toBe(true);

    expect(await statesOf(newFlowId)).toEqual({
      build: "completed",
      shards: "failed",
      merge: "cancelled",
    });
    const { steps: first } = value(await client.getFlow(id));
    const letters = value(await client.listJobs({ deadLetters: true })).jobs;
    expect(letters.some((job) => first.some((step) => step.job?.id === job.id))).toBe(false);
    const { flows } = value(await client.listFlows("night*"));
    expect(flows.map((flow) => [flow.id, flow.state])).toEqual([
      [newFlowId, "failed"],
      [id, "failed"],
    ]);

    const whole = newJobId();
    value(await client.rerunFlow({ flow: "nightly", newFlowId: whole, onlyFailed: false }));
    expect(Object.keys(await statesOf(whole))).toEqual(["build", "shards", "merge"]);
  });

  test("rerun failed jobs with the results of an array's other elements", async () => {
    const array = { count: 2, maxParallel: 0, items: [], only: [] };
    const id = await run("parts", {
      shards: specWith(["exit", "3"], { array }),
      merge: specWith(["echo"], after("shards")),
    });
    await statesOf(id);
    const [before] = value(await client.getFlow(id)).steps;

    const newFlowId = newJobId();
    value(await client.rerunFlow({ flow: id, newFlowId, onlyFailed: true }));

    const [shards, merge] = value(await client.getFlow(newFlowId)).steps;
    expect(merge?.job?.spec?.after).toEqual([
      { job: before?.job?.id ?? "", when: "any" },
      { job: shards?.job?.id ?? "", when: "success" },
    ]);

    await statesOf(newFlowId);
    const third = newJobId();
    value(await client.rerunFlow({ flow: newFlowId, newFlowId: third, onlyFailed: true }));
    const [newest, last] = value(await client.getFlow(third)).steps;
    const runs = [before, shards, newest].map((step) => step?.job?.id);
    expect(last?.job?.spec?.after.map(({ job }) => job)).toEqual(runs.map(String));
  });

  test("are idempotent by id, and reject different jobs under the same id", async () => {
    const flowId = newJobId();
    const submit = (...words: readonly string[]) =>
      client.submitFlow({
        flowId,
        name: "once",
        jobs: [{ name: "build", spec: specOf(...words) }],
      });

    expect(value(await submit("echo", "one")).existed).toBe(false);
    expect(value(await submit("echo", "one")).existed).toBe(true);
    expect(await submit("echo", "two")).toMatchObject({
      ok: false,
      error: { code: "job_conflict" },
    });
  });

  test("cannot rerun their failed jobs while still running", async () => {
    const id = await run("long", { one: specOf("hold"), two: specWith(["echo"], after("one")) });

    const newFlowId = newJobId();
    const rejected = await client.rerunFlow({ flow: id, newFlowId, onlyFailed: true });

    expect(rejected).toMatchObject({ error: { code: "wrong_state" } });
    for (const { job } of value(await client.getFlow(id)).steps) {
      await client.cancelJob(job?.id ?? "");
    }
    await statesOf(id);
  });

  test("with a cycle or an unknown dependency are rejected with the cause", async () => {
    const rejected = async (jobs: Readonly<Record<string, JobSpec>>) => {
      const named = Object.entries(jobs).map(([name, spec]) => ({ name, spec }));
      const answer = await client.submitFlow({ flowId: newJobId(), name: "x", jobs: named });
      return answer.ok ? "" : answer.error.message;
    };

    expect(
      await rejected({ a: specWith(["echo"], after("b")), b: specWith(["echo"], after("a")) }),
    ).toBe("dependency cycle: a → b → a");
    expect(await rejected({ a: specWith(["echo"], after("bild")) })).toBe(
      "a: after refers to bild, which is not in this flow",
    );
  });
});

describe("arrays", () => {
  test("are one job in lists; their elements have their own names and outcomes", async () => {
    const jobId = newJobId();
    const array = { count: 3, maxParallel: 2, items: [], only: [] };
    value(await client.submitJob({ jobId, spec: specWith(["exit", "1"], { array }) }));

    const job = await over(jobId);

    expect([job.state, job.reason, job.elements]).toEqual([
      "failed",
      "elements",
      { total: 3, created: 3, completed: 0, failed: 3, cancelled: 0 },
    ]);
    const element = value(await client.getJob(`${jobId}/2`)).job;
    expect([element?.array, element?.arrayIndex, element?.exitCode]).toEqual([jobId, 2, 1]);
    const { jobs } = value(await client.listJobs({ name: job.spec?.name ?? "" }));
    expect(jobs.filter((one) => one.array !== "")).toEqual([]);
    expect(value(await client.listJobs({ array: jobId })).jobs).toHaveLength(3);
    expect(await client.getJob(`${jobId}/9`)).toMatchObject({ error: { code: "not_found" } });
  });
});

describe("a rerun job waits for", () => {
  const array = { count: 2, maxParallel: 0, items: [], only: [] };
  const submit = async (spec: JobSpec): Promise<string> => {
    const jobId = newJobId();
    value(await client.submitJob({ jobId, spec }));
    return jobId;
  };
  const again = async (jobId: string, change: { spec?: JobSpec; onlyFailed?: boolean } = {}) => {
    const newId = newJobId();
    const request = { jobId, newJobId: newId, spec: null, onlyFailed: false, ...change };
    value(await client.rerunJob(request));
    return newId;
  };
  const afterOf = async (id: string) => value(await client.getJob(id)).job?.spec?.after;

  test("the array that it depends on, and each partial rerun of that array", async () => {
    const shards = await submit(specWith(["exit", "3"], { array }));
    const merge = await submit(specWith(["echo"], after(shards)));
    await over(merge);
    const failed = await again(shards, { onlyFailed: true });
    await over(failed);
    const element = await again(`${shards}/1`);
    await over(element);
    const all = [shards, failed, element].map((job) => ({ job, when: "any" as const }));

    const same = await again(merge);
    expect(await afterOf(same)).toEqual(all);
    await over(same);

    const changed = await again(merge, { spec: specWith(["echo", "2"], after(shards)) });
    expect(await afterOf(changed)).toEqual(all);
    expect((await over(changed)).state).toBe("completed");
  });

  test("the newest run of its dependency, even while that is running", async () => {
    const build = await submit(specOf("hold"));
    const use = await submit(specWith(["echo"], after(build)));
    value(await client.cancelJob(build));
    await over(use);

    value(await client.cancelJob(await again(build)));
    const third = await again(build);
    const used = await again(use);

    expect(await afterOf(used)).toEqual([{ job: third, when: "success" }]);
    value(await client.cancelJob(third));
    expect((await over(used)).reason).toBe("dependency");
  });
});

test("only failed elements are rerun on request, also with changed fields", async () => {
  const array = { count: 3, maxParallel: 0, items: [], only: [] };
  const [done, part] = [newJobId(), newJobId()];
  value(await client.submitJob({ jobId: done, spec: specOf("echo") }));
  const spec = specWith(["exit", "3"], { array: { ...array, only: [1] } });
  value(await client.submitJob({ jobId: part, spec }));
  await Promise.all([over(done), over(part)]);
  const live = newJobId();
  value(await client.submitJob({ jobId: live, spec: specWith(["hold"], { array }) }));
  const again = { newJobId: newJobId(), onlyFailed: true };

  const rejected = await client.rerunJob({ ...again, jobId: done, spec: null });
  const early = await client.rerunJob({ ...again, jobId: live, spec: null });
  value(await client.cancelJob(live));
  const changed = specWith(["echo"], { array });
  value(await client.rerunJob({ ...again, jobId: part, spec: changed }));

  expect(rejected).toMatchObject({ error: { code: "wrong_state" } });
  expect(early).toMatchObject({ error: { message: `job ${live} has not finished` } });
  const job = await over(again.newJobId);
  expect([job.state, job.spec?.array?.only]).toEqual(["completed", [1]]);
});

describe("dead letters", () => {
  test("leave the queue when the job is rerun or dropped", async () => {
    const [one, two] = [newJobId(), newJobId()];
    for (const jobId of [one, two]) {
      value(await client.submitJob({ jobId, spec: specOf("exit", "1") }));
      await over(jobId);
    }
    const listed = async () =>
      value(await client.listJobs({ deadLetters: true })).jobs.map(({ id }) => id);
    expect(await listed()).toContain(one);
    const submittedSince = Date.now() + 60_000;
    const later = value(await client.listJobs({ deadLetters: true, submittedSince }));
    expect(later.jobs).toEqual([]);

    const again = newJobId();
    value(await client.rerunJob({ jobId: one, newJobId: again, spec: null, onlyFailed: false }));
    value(await client.dropDeadLetters([two]));

    expect((await over(again)).rerunOf).toBe(one);
    const left = await listed();
    expect([one, two, again].map((id) => left.includes(id))).toEqual([false, false, true]);
  });
});

test("a held job starts when it is released", async () => {
  const [first, second] = [newJobId(), newJobId()];
  const spec = specWith(["hold"], { concurrency: { key: "k", overlap: "queue" } });
  value(await client.submitJob({ jobId: first, spec }));
  value(await client.submitJob({ jobId: second, spec: { ...spec, command: ["echo"] } }));

  expect(value(await client.holdJob(second)).reason).toBe("held");
  value(await client.cancelJob(first));
  await over(first);
  expect(value(await client.getJob(second)).job?.reason).toBe("held");
  expect(value(await client.releaseJob(second)).reason).toBe("queued");

  expect((await over(second)).state).toBe("completed");
});
