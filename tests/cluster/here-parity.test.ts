import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { JobDetail } from "../../engine/records/job-schema.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** A generated script passes on the same files with `here` as in a sandbox, or nl names the difference. */

const FILES = ["out/a.csv", "out/b c.csv", "out/deep/d.csv", "out/deep/e.csv"];
const PATTERNS = [["out"], ["out/*.csv", "out/deep/*"], ["out/**/*.csv"], FILES];

/** Ways to write `$f`. Some leave the file of an earlier day as it is. */
const WRITES = [
  'echo $DAY >"$f"',
  'echo $DAY >part; mv part "$f"',
  'test -e "$f" || echo $DAY >"$f"',
  'test -e "$f" || { echo $DAY >"$f"; touch -d 2020-01-01 "$f"; }',
  'echo same >source; touch -d 2020-01-01 source; cp -p source "$f"',
  'test $DAY = today || echo $DAY >"$f"',
  'test $DAY$TRY != today1 || echo $DAY >"$f"',
];
const LAYOUTS = [
  "true",
  "mkdir disk; ln -s disk out",
  'mkdir out "$PWD.d"; ln -s "$PWD.d" out/deep',
];
const SCRIPTS = 6;

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");

beforeAll(async () => {
  const flags = ["--nodes", "1", "--driver", processDriver(), "--port-base", `${cluster.portBase}`];
  expect(await cluster.nl(["up", ...flags])).toMatchObject({ code: 0 });
});
afterAll(() => lab.close());

async function generate(seed: number) {
  const random = new SimRandom(seed, "here");
  const [name, here] = [`s${seed}`, lab.path(`s${seed}`)];
  const lines = FILES.map((file) => `f='${file}'; ${random.pick(WRITES)}`);
  const failsOnce = random.chance(0.7);
  if (failsOnce) lines.splice(2 + random.below(3), 0, "test $TRY != 1");
  const run = ["mkdir -p out/deep", ...lines].join("\n");
  const [layout, artifacts] = [LAYOUTS[seed % LAYOUTS.length] ?? "", random.pick(PATTERNS)];
  const hasOldFiles = seed % 2 === 1;
  mkdirSync(here);
  await Bun.$`sh -ec ${`${layout}; DAY=old TRY=2\n${hasOldFiles ? run : ""}`}`.cwd(here);
  const job = { artifacts, env: { DAY: "today" }, retries: { count: 1, backoff: "1ms" } };
  // NL_ATTEMPT would also count an attempt that its node has returned without starting it.
  const counted = `echo >>${here}.tries; TRY=$(wc -l <${here}.tries)\n${run}`;
  const hasUnnamedLink = layout.includes("out/deep") && artifacts.length === 1;
  return {
    name,
    mayLackFiles: hasOldFiles || hasUnnamedLink,
    jobs: {
      [`${name}-box`]: { ...job, run: `TRY=${failsOnce ? 2 : 1}\n${run}` },
      [`${name}-here`]: { ...job, run: counted, here },
    },
  };
}

const nl = (line: string) => cluster.nl(line.split(" "));

function runFlow(name: string, jobs: object) {
  writeFileSync(lab.path(`${name}.yaml`), JSON.stringify({ name, jobs }));
  return nl(`flow run --wait ${name}.yaml`);
}

const ROUNDS = Array.from({ length: runsTier("release") ? 8 : 1 }, (_, round) => round);

test.each(ROUNDS)("the next step gets the files of a sandbox, in round %i", async (round) => {
  const seeds = Array.from({ length: SCRIPTS }, (_, i) => round * SCRIPTS + i);
  const scripts = await Promise.all(seeds.map(generate));
  const jobs = Object.fromEntries(scripts.flatMap((script) => Object.entries(script.jobs)));
  const list = { after: Object.keys(jobs), run: "grep -r . s*" };

  const flow = await runFlow(`round${round}`, { ...jobs, list });
  const received = (await nl(`logs --flow round${round} --name list`)).stdout.split("\n");

  const steps: readonly JobDetail[] = JSON.parse((await nl(`inspect --flow round${round}`)).stdout);

  const errors = scripts.flatMap(({ name, mayLackFiles }) => {
    const { files } = steps.find((step) => step.name === `${name}-here`)?.attempts.at(-1) ?? {};
    const named = files?.notWritten.flatMap(({ names }) => names) ?? [];
    return FILES.flatMap((file) => {
      const [box, here] = ["box", "here"].map(
        (side) =>
          received.find((line) => line.startsWith(`${name}-${side}/${file}:`))?.split(":")[1],
      );
      const isNamed = named.some((one) => file.startsWith(one));
      const isExcused = isNamed && (here === undefined ? mayLackFiles : here !== "old");
      return box === here || isExcused
        ? []
        : `${file} is ${here}, not ${box}: ${name} names ${named}`;
    });
  });
  expect(flow).toMatchObject({ code: 0 });
  expect(received.length).toBeGreaterThan(SCRIPTS);
  expect(errors).toEqual([]);
});

test("a repair keeps the files of the failed job, and the history names them", async () => {
  const here = lab.path("repair");
  mkdirSync(here);
  const jobs = {
    fetch: {
      run: "test -e 1.csv || { echo 1 >1.csv; exit 1; }; echo 2 >2.csv",
      artifacts: ["*.csv"],
    },
    merge: { after: "fetch", run: 'cat "$NL_INPUTS"/fetch/* >merged' },
  };
  const schedules = { repair: { cron: "0 0 29 2 *", defaults: { here }, jobs } };
  writeFileSync(lab.path("repair.yaml"), JSON.stringify({ schedules }));
  await nl("apply -f repair.yaml");
  await nl("schedule run repair --wait");
  writeFileSync(`${here}/other.csv`, "of another run\n");

  const repaired = await nl("flow rerun repair --failed --wait");

  expect(repaired).toMatchObject({ code: 0 });
  expect(readFileSync(`${here}/merged`, "utf8")).toBe("1\n2\n");
  const history = (await nl("schedule history repair")).stdout;
  expect(history).toContain("fetch passed on files of a failed attempt: 1.csv");
});

test("a link that leads out of the inputs fails the step, but no failure handler", async () => {
  const here = lab.path("links");
  mkdirSync(here);
  const make = (script: string) => ({ run: `mkdir out; cd out; ${script}`, artifacts: ["out"] });
  const use = (after: unknown, run: string) => ({ after, here, run: `cd "$NL_INPUTS"; ${run}` });

  const { stderr } = await runFlow("links", {
    inner: make("echo x >file; ln -s ./../out/file link"),
    absolute: make(`ln -s ${here} link`),
    chain: make("ln -s ../.. top; ln -s top/.. link"),
    failed: make("ln -s ../../.. link; false"),
    a: use("inner", "grep x inner/out/link"),
    b: use("absolute", "true"),
    c: use("chain", "true"),
    d: use([{ job: "failed", when: "failure" }], "test -d failed/out -a ! -L failed/out/link"),
  });

  expect(stderr).toMatch(/^a completed/m);
  expect(stderr).toMatch(/^b failed.*absolute\/out\/link.*leads out/m);
  expect(stderr).toMatch(/^c failed.*chain\/out\/link.*leads out/m);
  expect(stderr).toMatch(/^d completed/m);
});

test("nl map warns that parallel elements in one directory collect each other's files", async () => {
  const map = (flags: string) => nl(`map --here ${flags} -- touch {} ::: a b`);

  expect((await map("--artifact a")).stderr).toContain("collect each other's files");
  expect(await map("--artifact a --max-parallel 1")).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining("warning"),
  });
});
