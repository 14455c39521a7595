import { afterAll, beforeAll, expect, test } from "bun:test";
import { hostname } from "node:os";
import { join } from "node:path";
import { value } from "../../../engine/api/testing/live-cluster.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import { ok } from "../../../engine/lib/result.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import {
  environmentVariables,
  submittedEnvironment,
} from "../../../engine/model/jobs/caller-environment.ts";
import { Repository } from "../../apply/testing/repository.ts";
import { fitEnvironment, wholeEnvironment } from "./whole-environment.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(() => repository.stop());

const passed = (env: Readonly<Record<string, string>>) =>
  environmentVariables(submittedEnvironment(wholeEnvironment(env)) ?? Buffer.alloc(0));

const hereWith = (env: Readonly<Record<string, string>>) => ({
  ...plainSpec(["true"]),
  here: "/srv",
  machine: hostname(),
  callerEnv: wholeEnvironment(env),
});

test("passes the GPUs that a user chose, but not what belongs to the caller's own job", () => {
  const chosen = { CUDA_VISIBLE_DEVICES: "1", TMPDIR: "/scratch", EMPTY: "", "a.b": "x=y" };
  const own = { CUDA_VISIBLE_DEVICES: "1", TMPDIR: "/tmp/nl-task-1/tmp", NL_TOKEN: "t" };

  expect(passed(chosen)).toEqual(chosen);
  expect(passed({ ...own, NL_GPU_IDS: "1" })).toEqual({});
  expect(passed({ ...own, SLURM_JOB_ID: "7" })).toEqual({});
});

test("a cluster at level 14 gets the job only if it would lack no variable", async () => {
  const client = { hasLevel: async () => ok(false) };

  const listed = await fitEnvironment(hereWith({ PATH: "/bin", SHLVL: "1" }), client);

  expect([listed.env, listed.callerEnv]).toEqual([{ PATH: "/bin" }, undefined]);
  await expect(fitEnvironment(hereWith({ DRY_RUN: "1" }), client)).rejects.toThrow("level 15");
});

test.each([false, true])("repeats a submission of 1.6.0 (deleted: %p)", (isDeleted) =>
  repository.call(async (client) => {
    const jobId = (isDeleted ? "aaaaaaaaaaaa" : "bbbbbbbbbbbb") as JobId;
    const former = { ...hereWith({}), callerEnv: undefined, env: { PATH: "/bin" } };
    value(await client.submitJob({ jobId, spec: former }));
    value(await client.cancelJob(jobId));
    if (isDeleted) expect(await repository.nl(["rm", jobId])).toMatchObject({ code: 0 });

    const again = await client.submitJob({ jobId, spec: hereWith({ PATH: "/bin", A: "1" }) });

    expect(value(again).existed).toBe(true);
  }),
);

test("a deleted job's id is repeated with another environment, but not with other work", () =>
  repository.call(async (client) => {
    const jobId = "cccccccccccc" as JobId;
    value(await client.submitJob({ jobId, spec: hereWith({ A: "1" }) }));
    value(await client.cancelJob(jobId));
    expect(await repository.nl(["rm", jobId])).toMatchObject({ code: 0 });

    const again = await client.submitJob({ jobId, spec: hereWith({ A: "2" }) });
    const other = await client.submitJob({ jobId, spec: { ...hereWith({}), command: ["id"] } });

    expect([value(again).existed, other.ok]).toEqual([true, false]);
  }));

test("neither a flow nor a printed spec can bring an environment", async () => {
  const id = (await repository.nl(["submit", "--here", "--", "true"])).out.trim();
  const record = (await repository.nl(["inspect", id, "-o", "json"])).out;
  const file = join(repository.write("d", { "job.json": record }), "job.json");

  const copy = await repository.nl(["submit", "-f", file]);

  expect(copy.err).toContain("nl rerun");
  await repository.call(async (client) => {
    const jobs = [{ name: "one", spec: hereWith({ A: "1" }) }];
    const flow = await client.submitFlow({ flowId: "dddddddddddd" as JobId, name: "f", jobs });
    expect(flow).toMatchObject({ error: { message: expect.stringContaining("callerEnv") } });
  });
});

test.each([
  ["DRY_RUN=1 # until Monday", "DRY_RUN='1' # until Monday"],
  ["DEST=$HOME/backups", "DEST='$HOME/backups'"],
])("the line %j of an env file is rejected, but %j is not", async (unclear, quoted) => {
  const directory = repository.write("env", { unclear, quoted });
  const submit = (file: string, ...flags: string[]) =>
    repository.nl(["submit", "--env-file", join(directory, file), ...flags, "--", "true"]);

  const rejected = await submit("unclear");
  const others = [await submit("quoted"), await submit("unclear", "--accept", "unexpanded-text")];

  expect(rejected).toMatchObject({ code: 2, err: expect.stringContaining("unclear: line 1: D") });
  for (const ran of others) expect(ran).toMatchObject({ code: 0, err: "" });
});
