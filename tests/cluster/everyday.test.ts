import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, rmdirSync, symlinkSync } from "node:fs";
import { hostname } from "node:os";
import { processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const nl = (line: string, ...more: readonly string[]) => cluster.nl([...line.split(" "), ...more]);
beforeAll(async () => {
  expect(await cluster.up("--nodes", "1", "--driver", processDriver())).toMatchObject({ code: 0 });
});
afterAll(() => lab.close());

async function apply(name: string, fields: object): Promise<void> {
  const schedules = { [name]: { cron: "@yearly", ...fields } };
  await Bun.write(lab.path(`${name}.json`), JSON.stringify({ schedules }));
  expect(await nl(`apply -f ${name}.json`)).toMatchObject({ code: 0 });
}

test("the logs of a schedule have every run and attempt, oldest first", async () => {
  const run = "test $NL_ATTEMPT = 2 || { echo ERROR; exit 1; }; echo fine";
  await apply("scraper", { here: ".", run, retries: { count: 1, backoff: "1s" } });
  await nl("schedule backfill scraper --from 2024-01-01 --to 2025-01-01 --wait");
  await apply("scraper", { here: ".", run: "echo fixed" });
  await nl("rerun scraper --date 2024-01-01 --current --wait");

  const all = await nl("logs scraper --all --since 7d --attempt all");
  const last = await nl("logs scraper --since 7d");

  expect(all.stdout.replace(/ +/g, " ").trim().split("\n")).toEqual([
    "2024-01-01 00:00 (replaced) #1 | ERROR",
    "2024-01-01 00:00 (replaced) #2 | fine",
    "2024-01-01 00:00 #1 | fixed",
    "2025-01-01 00:00 #1 | ERROR",
    "2025-01-01 00:00 #2 | fine",
  ]);
  expect(last).toMatchObject({ stdout: "fine\n", stderr: expect.stringContaining("add --all") });
  expect(await nl("logs scraper --all")).toMatchObject({
    stdout: "fine\n",
    stderr: expect.stringContaining("add --attempt all"),
  });
  expect(await nl("logs scraper -f --attempt all")).toMatchObject({ code: 2 });
  expect((await nl("schedule history scraper")).stdout).toContain("completed; 1 retry");

  await nl("rm", (await nl("ps -q scraper --date 2025-01-01")).stdout.trim());
  expect((await nl("logs scraper --all --attempt all")).stderr).toContain(
    "the jobs of 1 run have been deleted",
  );
});

test("the filters of a schedule's logs select the elements of an array", async () => {
  const run = "echo item $NL_ARRAY_INDEX; exit $NL_ARRAY_INDEX";
  await apply("parts", { here: ".", run, array: { count: 2 } });
  await nl("schedule run parts --wait");
  const items = async (filter: string): Promise<readonly string[]> =>
    (await nl(`logs parts --all --attempt all ${filter}`)).stdout.match(/item \d/g) ?? [];

  expect(await items("--state completed")).toEqual(["item 0"]);
  expect(await items("--node n1")).toEqual(["item 0", "item 1"]);
});

test("the logs of a misspelt schedule lead to the list of schedules", async () => {
  const { code, stderr } = await nl("logs scarper --all");

  expect([code, stderr]).toEqual([2, expect.stringContaining("nl schedule ls")]);
});

test("a run fails if nl has to stop its background work", async () => {
  await apply("web", { here: ".", kill_grace: "100ms", run: "tail -f /dev/null >&2 &" });

  const { code, stderr } = await nl("schedule run web --follow");

  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/stop 1 background process.*kill_mode/),
  ]);
});

test("a new schedule names the link that it will not follow", async () => {
  const cwd = lab.path("current");
  await Bun.write(lab.path("release/s.yaml"), "schedules: {filed: {every: 9d, here: ., run: ls}}");
  symlinkSync("release", cwd);
  const warnings = async (line: string): Promise<string> =>
    (await cluster.nl(line.split(" "), { cwd, env: { PWD: cwd } })).stderr;

  await warnings("schedule add typed --every 9d --here ls");
  await warnings("apply -f s.yaml");

  for (const name of ["typed", "filed"])
    expect((await nl(`schedule export ${name}`)).stdout).toContain(`here: "${cwd}"`);
});

test("nl doctor names a schedule whose directory is missing", async () => {
  mkdirSync(lab.path("project"));
  await apply("moved", { here: "project", run: "true" });
  await apply("listed", { here: lab.path("project"), machine: [hostname(), "spare"], run: "true" });
  rmdirSync(lab.path("project"));

  const { stdout } = await nl("doctor");

  expect(stdout).toMatch(/schedule listed: \S+project does not exist/);
  expect(stdout).toMatch(/schedule moved: \S+project does not exist/);
});

test("nl ps and nl cancel lead to a one-time schedule", async () => {
  const added = await nl("schedule add tonight --at 2099-01-01T23:00 --here -- true");

  expect(added.stderr).not.toContain("at a reboot");
  expect((await nl("ps")).stderr).toContain("schedule tonight runs once");
  expect((await nl("cancel tonight")).stderr).toContain("nl schedule rm tonight");
});

test("the rerun of an unfinished job is rejected", async () => {
  const id = (await nl("submit -q --require disk=none -- true")).stdout.trim();

  const { code, stderr } = await nl(`rerun ${id} --set priority=100`);

  expect([code, stderr]).toEqual([4, expect.stringContaining(`nl cancel ${id}`)]);
});
