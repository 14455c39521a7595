import { afterAll, beforeAll, expect, test } from "bun:test";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { dirname } from "node:path";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { Job } from "../../engine/client/client.ts";
import { checkOutputs, type Verdict } from "../files/outputs/check-outputs.ts";
import { checkSeeds } from "../files/outputs/check-seeds.ts";
import { generateHistory, type User } from "../files/outputs/history.ts";
import { OutputsCluster } from "../files/outputs/outputs-cluster.ts";
import { isMissing, processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { newJob } from "./harness/jobs.ts";
import { send, withDescendants } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/** `$NL_OUTPUTS` on real nodes. See tests/files/README.md for the histories. */

const LONG_MILLIS = 30 * 60_000;
const USERS: readonly User[] = isMissing("root") ? ["owner"] : ["owner", "bea"];

let cluster: OutputsCluster;
beforeAll(async () => {
  cluster = await OutputsCluster.start(false);
});
afterAll(() => cluster.close());

const here = () => ({ here: cluster.lab.directory, machine: hostname() });

async function submit(fields: object, user: User = "owner"): Promise<string> {
  const job = newJob({ outputs: "required", resources: { cpu: 0.1 }, ...fields });
  value(await cluster.clientOf(user).submitJob(job));
  return job.jobId;
}

const finished = async (id: string): Promise<Job> =>
  value(await cluster.clientOf("owner").waitJob(id, AbortSignal.timeout(LONG_MILLIS)));

const failures = (verdicts: readonly Verdict[]) =>
  verdicts.filter(({ violations }) => violations.length > 0);

test("each step receives exactly what its dependencies have put into $NL_OUTPUTS", async () => {
  const histories = Array.from({ length: 8 }, (_, at) => generateHistory(at + 1, cluster.offer));

  const verdicts = await checkOutputs(cluster, histories);

  expect(failures(verdicts)).toEqual([]);
  expect(verdicts.every(({ attemptCount }) => attemptCount > 0)).toBe(true);
});

if (runsTier("release")) {
  test(
    "also with Docker and workers, and if a node is lost between two steps",
    async () => {
      expect(failures(await Array.fromAsync(checkSeeds(1, 200, true)))).toEqual([]);
    },
    LONG_MILLIS,
  );
}

test.each([
  [
    "is replaced by a link",
    'rmdir "$NL_OUTPUTS"; ln -s /etc "$NL_OUTPUTS"',
    {},
    "no longer a directory",
  ],
  ["is removed", 'rmdir "$NL_OUTPUTS"', { outputs: "optional" }, "no longer a directory"],
  ["has only a link", 'ln -s /etc/passwd "$NL_OUTPUTS"', {}, "has no file with data"],
  ["is used without the field", 'mkdir -p "$NL_OUTPUTS/a"', { outputs: "" }, ""],
])("a job fails if its directory %s", async (_, run, fields, text) => {
  const job = await finished(await submit({ ...here(), run, ...fields }));

  expect(job).toMatchObject({ state: "failed", detail: expect.stringContaining(text) });
});

test("a job fails if its own files are in the way", async () => {
  const files = { "/work/.nl-outputs/old": "stale" };

  const job = await finished(await submit({ run: "true", driver: processDriver(), files }));

  expect(job).toMatchObject({
    state: "failed",
    detail: expect.stringContaining("contain /work/.nl-outputs"),
  });
});

test("$NL_INPUTS has only inputs, and no search of /work finds $NL_OUTPUTS", async () => {
  const write = 'echo 1 >"$NL_OUTPUTS/a"';
  const driver = processDriver();
  const after = await submit({ name: "first", run: write, driver });
  const withoutFiles = await submit({ run: 'test -n "$NL_INPUTS"', outputs: undefined, driver });
  const checks = `${write}; touch own; test "$(cd "$NL_INPUTS"; find . -type f)" = ./first/a
    test "$(find . -name a)" = ./first/a; gzip "$NL_INPUTS/first/a"`;
  const steps = [driver, "plain"].flatMap((one) => [
    { driver: one, after, run: checks },
    {
      driver: one,
      after: withoutFiles,
      run: 'names=$(ls -A "$NL_INPUTS"); test -z "$names"',
      outputs: undefined,
    },
  ]);

  const jobs = await Promise.all(steps.map(async (step) => finished(await submit(step))));

  for (const job of jobs) expect(job).toMatchObject({ state: "completed" });
});

test.skipIf(isMissing("sandbox"))("a volume at /work moves the directory", async () => {
  const run = 'test ! -e /work/.nl-outputs; echo 1 >"$NL_OUTPUTS/a"';

  const job = await finished(
    await submit({ run, driver: "process", volumes: ["user-cache:/work"] }),
  );

  expect(job).toMatchObject({ state: "completed" });
});

test("a hard link does not change the stored file", async () => {
  const path = cluster.lab.path("linked");
  writeFileSync(path, "first\n");
  const run = 'ln linked "$NL_OUTPUTS"';

  const job = await finished(await submit({ ...here(), run }));
  appendFileSync(path, "second\n");

  expect((await cluster.local.nl(["cp", `${job.id}:linked`, "-"])).stdout).toBe("first\n");
});

test.each([
  ["a job", {}],
  ["an array", { array: { count: 2 } }],
])("nl cp succeeds for %s whose optional outputs are empty", async (name, fields) => {
  const labels = { batch: name.replace(" ", "-") };
  const spec = { ...here(), ...fields, run: "true", outputs: "optional", labels };
  const { id } = await finished(await submit(spec));

  for (const source of [[`${id}:`], ["-l", `batch=${labels.batch}`]]) {
    const copy = await cluster.local.nl(["cp", ...source, cluster.lab.path("nothing")]);
    expect(copy).toMatchObject({ code: 0, stderr: "" });
  }
});

test("nl debug discards its outputs", async () => {
  const { id } = await finished(await submit({ ...here(), run: "false" }));
  const script = 'echo 1 >"$NL_OUTPUTS/a"; echo "$NL_JOB_ID"';

  const debug = await cluster.local.nl(["debug", id, "--", "sh", "-ec", script]);

  const { attempts } = await finished(debug.stdout.trim());
  expect([debug.code, attempts.map(({ files }) => files)]).toEqual([0, [undefined]]);
});

const ENDS: Readonly<Record<string, (ids: readonly string[]) => Promise<void>>> = {
  "a cancellation": async (ids) => {
    for (const id of ids) value(await cluster.clientOf("owner").cancelJob(id));
  },
  "the death of the task host": async () => send(cluster.local.taskHostPid("n1"), "SIGKILL"),
  "the death of every process, as in a reboot": async () => {
    const pids = withDescendants(cluster.local.processes());
    for (const signal of ["SIGSTOP", "SIGKILL"] as const) for (const pid of pids) send(pid, signal);
    await until("the agent has died", () => !cluster.local.isUp("n1"));
    await cluster.up();
  },
};

test.each(Object.entries(ENDS))("no directory remains after %s", async (name, end) => {
  const notes = USERS.map((user) => cluster.lab.path(`${user} ${name}`));
  const start = (user: User, at: number): Promise<string> => {
    const run = `echo 1 >"$NL_OUTPUTS/a"; printf %s "$NL_OUTPUTS" >'${notes[at]}'; sleep 600`;
    return submit({ ...here(), run, once: true }, user);
  };
  const ids = await Promise.all(USERS.map(start));
  const read = (note: string): string => (existsSync(note) ? readFileSync(note, "utf8") : "");
  await until("the jobs run", () => notes.every(read));
  const parents = notes.map((note) => dirname(read(note)));
  expect(parents.filter(existsSync)).toEqual(parents);

  await end(ids);

  await until("the directories are removed", () => !parents.some(existsSync));
});
