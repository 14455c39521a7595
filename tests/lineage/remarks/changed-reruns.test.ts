import { describe, expect, test } from "bun:test";
import { debugJob } from "../../../engine/api/debug/debug-job.ts";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { specToMessage } from "../../../engine/model/wire/spec-message.ts";
import { unfinishedChangedRun } from "../../../engine/schedules/state/runs/changed-reruns.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { CARRY, FAILED, ScriptedLoad, STEP } from "./scripted-load.ts";

const JOBS = {
  extract: CARRY,
  load: { ...STEP, after: "extract" },
  mail: { ...STEP, after: "load" },
};
const SCRATCH = { env: { TARGET: "scratch" } };
const CHANGES_WORK = { error: { message: "a rerun cannot change the work of schedule load" } };

function lastJob({ cluster }: ScriptedLoad, name: string): Job {
  const job = [...cluster.nl.state.jobs.values()].findLast(
    ({ spec }) => specOf(spec).name === name,
  );
  assert(job !== undefined, "the step has a job");
  return job;
}

function jobRerun({ cluster }: ScriptedLoad, job: Job, fields: object = {}) {
  const request = RerunJobRequest.fromPartial({ jobId: job.id, newJobId: cluster.newId() });
  return rerunJob(cluster.context, ALICE, { ...request, ...fields });
}

const withSpec = (job: Job, change: Partial<JobSpec>) => ({
  spec: specToMessage({ ...specOf(job.spec), ...change }),
});

function flowRerun(load: ScriptedLoad, fields: object) {
  const { context, newId } = load.cluster;
  const ids = { flow: load.run(1).flowId ?? "", newFlowId: newId() };
  return rerunFlow(
    context,
    ALICE,
    RerunFlowRequest.fromPartial({ ...ids, options: {}, ...fields }),
  );
}

/** As the API of 1.6.0 proposed it. */
function storeChangedRerun({ cluster }: ScriptedLoad, job: Job): void {
  const spec = encodeSpec({ ...specOf(job.spec), ...SCRATCH });
  cluster.nl.apply({
    kind: "submit-jobs",
    jobs: [{ jobId: cluster.newId(), spec, rerunOf: job.id }],
  });
}

describe("a rerun of a scheduled run", () => {
  test.each<[string, Partial<JobSpec>]>([
    ["a variable", SCRATCH],
    ["the command", { command: ["true"] }],
    ["the upload", { upload: "a".repeat(64) }],
    ["allow_failure", { allowFailure: true }],
  ])("cannot change %s", async (_, change) => {
    const load = await ScriptedLoad.create({ jobs: JOBS });
    load.passHours(1, { extract: "1", load: FAILED });
    const failed = lastJob(load, "load");

    expect(await jobRerun(load, failed, withSpec(failed, change))).toMatchObject(CHANGES_WORK);
  });

  test("cannot bring a file", async () => {
    const load = await ScriptedLoad.create({ jobs: JOBS });
    load.passHours(1, { extract: "1", load: FAILED });
    const jobs = [{ name: "load", spec: specToMessage(specWith({})) }];

    expect(await flowRerun(load, { options: { jobs } })).toMatchObject(CHANGES_WORK);
  });

  test("can change limits, and then moves the cursor", async () => {
    const load = await ScriptedLoad.create(CARRY);
    load.passHours(1, { load: FAILED });
    const failed = lastJob(load, "load");

    successOf(
      await jobRerun(load, failed, withSpec(failed, { timeoutMillis: 9_000, priority: 90 })),
    );
    load.settle({ load: "1" });

    expect(load.cursor).toBe("1");
  });
});

describe("a changed rerun that level 14 has stored", () => {
  async function heldJob(): Promise<ScriptedLoad> {
    const load = await ScriptedLoad.create(CARRY, OLDEST_LEVEL);
    load.passHours(1, { load: FAILED });
    storeChangedRerun(load, lastJob(load, "load"));
    load.settle({ load: "1" });
    load.cluster.nl.upgrade();
    return load;
  }

  async function changedStep(): Promise<ScriptedLoad> {
    const load = await ScriptedLoad.create({ jobs: JOBS }, OLDEST_LEVEL);
    load.passHours(1, { extract: "1", load: FAILED });
    storeChangedRerun(load, lastJob(load, "load"));
    load.settle({});
    load.cluster.nl.upgrade();
    return load;
  }

  test("is not repeated, also after --current has repaired its run", async () => {
    const load = await heldJob();
    const changed = lastJob(load, "load");
    const heldCursor = load.cursor;

    const before = await jobRerun(load, changed);
    successOf(await jobRerun(load, changed, { current: true }));
    load.settle({ load: "2" });
    const after = await jobRerun(load, changed);

    const error = { code: "wrong_state", hint: expect.stringMatching(/nl rerun \w+ --current/) };
    expect(before).toMatchObject({ error });
    expect(after).toMatchObject({ error });
    expect([heldCursor, load.cursor]).toEqual([undefined, "2"]);
    expect((await jobRerun(load, lastJob(load, "load"))).ok).toBe(true);
  });

  test.each<[string, (load: ScriptedLoad) => Promise<unknown>]>([
    ["--failed", (load) => flowRerun(load, { onlyFailed: true })],
    ["a later step", (load) => jobRerun(load, lastJob(load, "mail"))],
    [
      "--only --current",
      (load) => flowRerun(load, { options: { onlyStep: "mail", current: true } }),
    ],
  ])("is not built on by a rerun of %s", async (_, rerun) => {
    const load = await changedStep();

    expect(await rerun(load)).toMatchObject({
      error: {
        message: "step load was rerun with other work than schedule load defines",
        hint: expect.stringContaining("--current --from-step load"),
      },
    });
  });

  test("is replaced by the command that the rejection names", async () => {
    const load = await changedStep();

    successOf(await flowRerun(load, { options: { fromSteps: ["load"], current: true } }));
    load.settle({});

    expect(load.tasks.map(({ name, env }) => [name, env["TARGET"]])).toEqual([
      ["load", undefined],
      ["mail", undefined],
    ]);
    expect(load.cursor).toBe("1");
  });

  test("holds back the level only while it is unfinished", async () => {
    const load = await ScriptedLoad.create(CARRY, OLDEST_LEVEL);
    const awaited = () => unfinishedChangedRun(load.cluster.nl.state)?.schedule;
    load.passHours(1, { load: FAILED });
    successOf(await jobRerun(load, lastJob(load, "load")));
    const withPlainRerun = awaited();
    load.settle({ load: FAILED });

    storeChangedRerun(load, lastJob(load, "load"));
    const withChangedRerun = awaited();
    load.settle({ load: "1" });

    expect([withPlainRerun, withChangedRerun, awaited()]).toEqual([undefined, "load", undefined]);
  });
});

describe("a finished job with removed fields", () => {
  async function stored(fields: Partial<JobSpec>): Promise<readonly [ScriptedLoad, Job]> {
    const load = await ScriptedLoad.create(STEP);
    const { nl, newId } = load.cluster;
    const jobId = newId();
    const spec = encodeSpec(specWith({ name: "old", here: "/data", ...fields }));
    nl.apply({ kind: "submit-jobs", jobs: [{ jobId, spec }] });
    nl.apply({ kind: "cancel-job", jobId });
    return [load, lastJob(load, "old")];
  }

  test("is debugged without them", async () => {
    const [load, job] = await stored({ artifacts: ["*.csv"], result: "r.json", resumes: true });
    const { context, newId } = load.cluster;

    successOf(
      await debugJob(context, ALICE, { jobId: job.id, newJobId: newId(), withSecrets: false }),
    );

    const { here, artifacts, result, resumes } = specOf(lastJob(load, "debug:old").spec);
    expect([here, artifacts, result, resumes]).toEqual(["/data", [], "", undefined]);
  });

  test("is not rerun with patterns", async () => {
    const [load, job] = await stored({ artifacts: ["*.csv"] });

    expect(await jobRerun(load, job)).toMatchObject({
      error: { code: "invalid_spec", hint: expect.stringContaining("outputs: required") },
    });
  });

  test("is rerun without resumes, which had no effect", async () => {
    const [load, job] = await stored({ resumes: true });

    expect((await jobRerun(load, job)).ok).toBe(true);
  });

  test("is rerun with changes by a client that sends its resumes back", async () => {
    const [load, job] = await stored({ resumes: true });

    successOf(await jobRerun(load, job, withSpec(job, { env: { A: "1" } })));

    const { env, resumes } = specOf(lastJob(load, "old").spec);
    expect([env, resumes]).toEqual([{ A: "1" }, undefined]);
  });
});

describe("after an edit of its schedule, a rerun", () => {
  const NEEDS_CHOICE = { error: { hint: expect.stringContaining("--original") } };

  test("of a changed job needs a choice, which a repeated request has already made", async () => {
    const load = await ScriptedLoad.create(STEP);
    load.passHours(1);
    const job = lastJob(load, "load");
    const early = { newJobId: load.cluster.newId() };
    successOf(await jobRerun(load, job, early));
    load.settle({});
    await load.apply({ run: "corrected" });

    expect(await jobRerun(load, job)).toMatchObject(NEEDS_CHOICE);
    expect((await jobRerun(load, job, { current: true, original: true })).ok).toBe(false);
    expect(successOf(await jobRerun(load, job, early)).existed).toBe(true);
    for (const [choice, script] of [
      ["original", "work"],
      ["current", "corrected"],
    ] as const) {
      successOf(await jobRerun(load, job, { [choice]: true }));
      load.settle({});
      expect(specOf(lastJob(load, "load").spec).command.at(-1)).toBe(script);
    }
  });

  test("of a flow needs a choice only if a changed step would run again", async () => {
    const load = await ScriptedLoad.create({ jobs: JOBS });
    load.passHours(1, { extract: "1", mail: FAILED });
    await load.apply({ jobs: { ...JOBS, load: { ...JOBS.load, run: "corrected" } } });

    expect(await flowRerun(load, {})).toMatchObject(NEEDS_CHOICE);
    expect(await jobRerun(load, lastJob(load, "load"))).toMatchObject(NEEDS_CHOICE);
    successOf(await flowRerun(load, { onlyFailed: true }));
    load.settle({});
    successOf(await flowRerun(load, { options: { original: true } }));
  });

  const fromShell = (PATH: string) => ({ env: { PATH }, labels: { "nl.from-caller": "PATH" } });

  test.each([
    ["its times", {}, { cron: "5 * * * *" }],
    ["a variable from the caller's shell", fromShell("/bin"), fromShell("/usr/bin")],
    [
      "a former default",
      { kill_mode: "stop", artifacts: ["a"], outputs: "optional" },
      { artifacts: ["a"] },
    ],
  ])("needs no choice for %s", async (_, before, after) => {
    const load = await ScriptedLoad.create({ ...STEP, ...before });
    load.passHours(1);

    await load.apply({ ...STEP, ...after });

    successOf(await jobRerun(load, lastJob(load, "load")));
  });

  test("needs no choice for the limits that an earlier rerun has set", async () => {
    const load = await ScriptedLoad.create(STEP);
    load.passHours(1, { load: FAILED });
    const job = lastJob(load, "load");
    successOf(await jobRerun(load, job, withSpec(job, { timeoutMillis: 1_000_000 })));
    load.settle({ load: FAILED });

    successOf(await jobRerun(load, lastJob(load, "load")));
  });
});
