import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import type { Outcome } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** Runs are selected by their schedule and date, in every command and in REST. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

/** The jobs that can be repaired run in this directory, and test for a file in it. */
const here = lab.path("work");
const FIXED = `${here}/fixed`;
mkdirSync(here);
/** Midnight is on another day in UTC. 2 January fails for one item, until the file exists. */
const TIMES = { cron: "30 0 1-3 1 *", timezone: "Asia/Tokyo" };
const FAILS = `test "$NL_SCHEDULED_DATE" != 2020-01-02 || test -e ${FIXED}`;
const REPORT = {
  run: 'echo "\\"day $NL_SCHEDULED_DATE\\"" | tee r.json r.txt',
  result: "r.json",
  artifacts: ["r.txt"],
};
const LOAD = {
  here,
  array: { items: ["de.csv", "fr.csv"] },
  run: `echo "read $NL_ARRAY_ITEM"; test $NL_ARRAY_ITEM = de.csv || ${FAILS}`,
};
const SCHEDULES = {
  sales: { ...TIMES, jobs: { load: LOAD, report: { ...REPORT, after: "load" } } },
  tidy: { ...TIMES, here, result: { from: "stdout" }, run: `${REPORT.run}; ${FAILS}` },
  export: { ...TIMES, ...REPORT },
};

const nl = (line: string, ...rest: readonly string[]): Promise<Outcome> =>
  cluster.nl([...line.split(" "), ...rest]);

async function apply(schedules: object): Promise<void> {
  const applied = await cluster.nl(["apply", "-f", "-"], { stdin: JSON.stringify({ schedules }) });
  expect(applied).toMatchObject({ code: 0 });
}

let backfill: Outcome;
let rest: (route: string, headers?: object) => Promise<Response>;

describe.skipIf(isMissing("sandbox"))("the runs of schedules", () => {
  beforeAll(async () => {
    await cluster.up("--nodes", "1", "--driver", "process");
    await apply(SCHEDULES);
    const range = "--from 2020-01-01 --to 2020-01-02 --wait";
    for (const name of ["export", "tidy", "sales"]) {
      await nl(`schedule backfill ${name} --from 2020-01-03 --to 2020-01-03 --wait`);
      backfill = await nl(`schedule backfill ${name} ${range}`);
    }
    const client = cluster.client(cluster.addresses.slice(0, 1));
    const { token } = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
    const { webAddress } = value(await client.getStatus());
    rest = (route, more) => {
      const [method = "", path] = route.split(" ");
      const headers = { authorization: `Bearer ${token}`, ...more };
      return fetch(`${webAddress}/v1${path}`, { method, headers });
    };
  });

  describe("--date selects that day's run", () => {
    test.each([
      ["logs sales", "day 2020-01-01"],
      ["logs --flow sales --name report", "day 2020-01-01"],
      ["logs tidy -f", "day 2020-01-01"],
      ["result sales", "day 2020-01-01"],
      ["result sales --name report", "day 2020-01-01"],
      ["result --flow sales report", "day 2020-01-01"],
      ["result tidy", "day 2020-01-01"],
      ["cp --flow sales report:r.txt -", "day 2020-01-01"],
      ["cp export:r.txt -", "day 2020-01-01"],
      ["flow show sales", "scheduled for 2020-01-01T00:30:00+09:00"],
      ["flow show tidy", "scheduled for 2020-01-01T00:30:00+09:00"],
      ["flow wait sales -o json", "2019-12-31T15:30:00"],
      ["flow wait tidy -o json", "2019-12-31T15:30:00"],
      ["flow rerun sales --only report --dry-run", "load    kept"],
    ])("in nl %s", async (line, expected) => {
      const { code, stdout, stderr } = await nl(line, "--date", "2020-01-01");

      expect(stdout, stderr).toContain(expected);
      expect(code).toBe(0);
    });

    test.each(["sales --name report", "tidy"])("in nl debug %s", async (words) => {
      const { stdout } = await nl(`debug ${words} --date 2020-01-01 -- printenv NL_SCHEDULED_DATE`);

      expect(stdout.trim()).toBe("2020-01-01");
    });

    test.each([
      ["GET /flows/sales?", "2019-12-31T15:30:00"],
      ["GET /flows/tidy?", "2019-12-31T15:30:00"],
      ["GET /jobs/tidy?", "2019-12-31T15:30:00"],
      ["GET /jobs/tidy/output?", "day 2020-01-01"],
      ["GET /jobs/sales/result?step=report&", "day 2020-01-01"],
      ["GET /jobs/sales/artifacts/r.txt?step=report&", "day 2020-01-01"],
      ["GET /jobs/sales/result?", "day 2020-01-01"],
      ["GET /jobs/sales?", "set step to one of: load, report"],
      ["POST /flows/sales/cancel?", '"jobs":[]'],
    ])("in %s", async (route, expected) => {
      expect(await (await rest(`${route}date=2020-01-01`)).text()).toContain(expected);
    });
  });

  test.each([
    ["last", "day 2020-01-03"],
    ["2020-01-01 00:30", "day 2020-01-01"],
    ["2020-01-01 00:30 GMT+9", "day 2020-01-01"],
    ["2019-12-31T15:30:00Z", "day 2020-01-01"],
    ["2020-01-01 00:31", "has no stored run for 2020-01-01 00:31 (Asia/Tokyo)"],
    ["2019-12-31", "has no stored run"],
    ["yesterday", "has no stored run for yesterday"],
    ["2020-02-30", "is not a date"],
    ["", "--date"],
  ])("the date %j gives %j", async (date, expected) => {
    const { stdout, stderr } = await nl("result sales --date", date);

    expect(stdout + stderr).toContain(expected);
  });

  test.each([
    ["logs --flow sales", "day 2020-01-03"],
    ["result --flow sales report", "day 2020-01-03"],
    ["cp sales:r.txt -", "day 2020-01-03"],
    ["flow show sales", "scheduled for 2020-01-03"],
    ["flow wait sales -o json", "2020-01-02T15:30:00"],
  ])("nl %s uses the latest run, not that of the last backfill", async (line, expected) => {
    expect((await nl(line)).stdout).toContain(expected);
  });

  test("nl logs prints the last run of a schedule", async () => {
    expect((await nl("logs tidy")).stdout).toBe('"day 2020-01-03"\n');
    expect((await nl("logs sales --name report")).stdout).toBe('"day 2020-01-03"\n');
  });

  describe("a failure is reported with its schedule, day, step and item", () => {
    const FAILURE = "sales 2020-01-02 00:30 › load/1 fr.csv: exit code 1";

    test("by a backfill", () => {
      expect(backfill.stderr).toContain(FAILURE);
      expect(backfill.stderr).toContain("nl rerun sales --date 2020-01-02 --failed");
    });

    test.each(["flow show sales", "flow wait sales", "logs sales --state failed"])(
      "by nl %s",
      async (line) => {
        expect((await nl(line, "--date", "2020-01-02")).stderr).toContain(FAILURE);
      },
    );

    test("by nl wait", async () => {
      const { stdout } = await nl("flow show sales --date 2020-01-02 -q");

      expect((await nl("wait", ...stdout.trim().split("\n"))).stderr).toContain(FAILURE);
    });

    test.each([
      ["schedule history sales", /2020-01-02 .*: load\/1 fr.csv/],
      ["ps --state failed", /load.* in sales 2020-01-02 00:30: 1 failed of 2 \(fr.csv\)/],
      ["dlq ls", /load.* in sales 2020-01-02 00:30: 1 failed of 2 \(fr.csv\)/],
    ])("by nl %s", async (line, expected) => {
      expect((await nl(line)).stdout).toMatch(expected);
    });
  });

  test("a waiting run names its remedy, and is cancelled or released by its date", async () => {
    const at = (seconds: number) =>
      `${new Date(Date.now() + seconds * 1_000).toISOString().slice(0, 19)}Z`;
    const dependent = { needs: ["etl"], driver: "auto", run: "true" };
    await apply({
      etl: { at: at(5), here, run: `test -e ${FIXED}` },
      first: dependent,
      second: dependent,
    });
    const remedy = await until("both runs are stuck", async () => {
      const { stdout, stderr } = await nl("status");
      const found = [...(stdout + stderr).matchAll(/to release it: nl (.*?);/g)];
      return found.length === 2 && (found[0]?.[1] ?? "");
    });
    expect((await nl("explain first")).stdout).toContain(remedy);
    expect((await nl("flow show first --date last")).stdout).toContain(remedy);
    expect((await nl("logs first --date last")).stderr).toContain(remedy);

    const cancelled = await nl("flow cancel first --date last");
    writeFileSync(FIXED, "");
    await nl(remedy);

    expect(cancelled.code).toBe(0);
    expect((await nl("flow wait second --date last")).code).toBe(0);
    expect((await nl("schedule history first")).stdout).toContain("skipped: cancelled by");
    await until(
      "the alerts have ended",
      async () => !(await nl("schedule ls")).stdout.includes("stuck"),
    );
  });

  test.each(["sales", "tidy"])("a failed day of %s is repaired by its date", async (name) => {
    writeFileSync(FIXED, "");

    const rerun = await nl(`flow rerun ${name} --date 2020-01-02 --failed --wait`);

    expect(rerun).toMatchObject({ code: 0 });
    expect((await nl(`result ${name} --date 2020-01-02`)).stdout).toContain("day 2020-01-02");
  });

  test("a full rerun of a repaired array has every element", async () => {
    const run = `test $NL_ARRAY_ITEM = de.csv || test -e ${FIXED}.array`;
    await apply({ files: { ...TIMES, ...LOAD, run } });
    await nl("schedule run files --wait");
    writeFileSync(`${FIXED}.array`, "");
    await nl("flow rerun files --date last --failed --wait");
    expect((await nl("flow show files --date last")).stdout).toContain("completed 2/2");

    const { stdout } = await nl("flow rerun files --date last --wait");

    expect(JSON.parse((await nl("inspect", stdout.trim())).stdout).elements.completed).toBe(2);
  });

  test("readers name what nl rm has deleted, and show no older run in its place", async () => {
    const part = { run: "echo 1 | tee r.json", result: "r.json", array: { count: 2 } };
    await apply({ parts: { ...TIMES, jobs: { part, sum: { run: "true", after: "part" } } } });
    await nl("schedule run parts --wait");
    const [array, sum = ""] = (await nl("flow show parts -q")).stdout.trim().split("\n");
    const { stdout: rerun } = await nl(`rerun ${array}/0 --wait -q`);
    await nl("rm -y", rerun.trim(), sum);

    const result = await nl("result --flow parts part/0");
    const files = await nl("cp --flow parts --ls part:");
    const logs = await nl("logs parts --date last");

    expect(result).toMatchObject({ code: 3, stderr: expect.stringContaining("deleted") });
    expect(files).toMatchObject({ code: 8, stderr: expect.stringContaining("1 of 2 elements") });
    expect(logs.stderr).toContain("1 of 2 elements of part");
    expect(logs.stderr).toContain("step sum has been deleted");
    expect((await nl("flow show parts")).stdout).toMatch(/sum .* deleted/);
  });

  test("the alert failing names the day and the step, and a command that shows the item", async () => {
    const jobs = { load: { ...LOAD, run: "false" }, next: { run: "true", after: "load" } };
    await apply({ alerted: { ...TIMES, jobs, alert: { failing: true } } });
    await nl("schedule run alerted --wait");

    const [, command = ""] = await until("the alert has begun", async () => {
      const { stdout, stderr } = await nl("status");
      return /step load of \d{4}-.*: nl (.*)/.exec(stdout + stderr);
    });

    expect((await nl(command)).stderr).toContain("load/1 fr.csv");
  });

  test("a day that a backfill has repaired is no longer reported as failed", async () => {
    await apply({ late: { ...TIMES, here, run: `test -e ${FIXED}.late` } });
    const line = "schedule backfill late --from 2020-01-01 --to 2020-01-01 --wait";
    await nl(line);
    const failed = (await nl("dlq ls --name late -q")).stdout.trim();
    writeFileSync(`${FIXED}.late`, "");

    await nl(line);

    expect(failed).not.toBe("");
    expect((await nl("dlq ls -q")).stdout).not.toContain(failed);
    expect(await (await rest("GET /overview")).text()).not.toContain(failed);
  });

  test("a schedule that is removed and applied again has its runs", async () => {
    await nl("schedule rm export");
    const whileRemoved = await nl("result export --date 2020-01-01");

    await apply({ export: SCHEDULES.export });

    expect(whileRemoved.stdout).toContain("day 2020-01-01");
    expect((await nl("schedule ls")).stdout).toMatch(/^export .*completed/m);
  });

  test("a repeated REST request reruns a date once", async () => {
    const rerun = async () => {
      const response = await rest("POST /flows/sales/rerun?date=2020-01-01", {
        "idempotency-key": "k",
      });
      return ((await response.json()) as { readonly id?: string }).id;
    };

    const first = await rerun();

    expect(await rerun()).toBe(first ?? "");
    expect((await nl("flow wait sales --date 2020-01-01")).code).toBe(0);
  });

  test("a date with several runs is rejected with their times, each of which selects one", async () => {
    const followed = await nl("schedule run tidy --follow");
    const waited = await nl("schedule run tidy --wait");
    const [, day = ""] = /day ([\d-]+)/.exec(followed.stdout) ?? [];
    await nl("schedule run tidy --wait");

    // Midnight may have passed between two of the three runs.
    const errors = [await nl("logs tidy --date", day), await nl("logs tidy --date today")];
    const [, times = ""] =
      /runs for \S+ (.*)/.exec(errors.map(({ stderr }) => stderr).join("")) ?? [];
    const selected = await Promise.all(
      times.split(", ").map((time) => nl("flow show tidy -q --date", time)),
    );

    expect([followed.code, waited.code]).toEqual([0, 0]);
    expect(selected.map(({ stdout }) => stdout)).toContain(waited.stdout);
    expect(new Set(selected.map(({ stdout }) => stdout)).size).toBe(selected.length);
  });

  test.each([
    ["result --flow pair --date last", "--name STEP", "--name b"],
    ["cp --flow pair --date last :r.txt -", "STEP:PATH", "b:r.txt -"],
  ])("the hint of nl %s shows how to name one of several steps", async (line, form, filled) => {
    await apply({ pair: { ...TIMES, jobs: { a: REPORT, b: REPORT } } });
    await nl("schedule backfill pair --from 2020-01-01 --to 2020-01-01 --wait");

    const [, hint = ""] = /name one, with (.*)/.exec((await nl(line)).stderr) ?? [];

    expect(hint).toEndWith(form);
    const followed = await nl(`${line.split(" ")[0]} ${hint.replace(form, filled)}`);
    expect(followed.stdout).toContain("day 2020-01-01");
  });

  test("nl rerun notes that it does not send an uploaded directory again", async () => {
    const source = lab.path("source");
    mkdirSync(source);
    writeFileSync(`${source}/script`, "true");
    const id = (await nl("submit --wait --upload", source, "--", "true")).stdout.trim();

    const reruns = [await nl("rerun --wait", id), await nl("rerun --wait --upload", source, id)];

    expect(reruns.map(({ code }) => code)).toEqual([0, 0]);
    expect(reruns.map(({ stderr }) => stderr.includes("earlier upload"))).toEqual([true, false]);
  });

  test("so does the rerun of a flow", async () => {
    const file = lab.path("uploading.json");
    const jobs = { a: { run: "true", upload: lab.path("source") }, b: { run: "true", after: "a" } };
    mkdirSync(jobs.a.upload, { recursive: true });
    writeFileSync(file, JSON.stringify({ name: "uploading", jobs }));
    await nl("flow run --wait", file);

    const reruns = [
      await nl("rerun uploading --wait"),
      await nl("rerun uploading --only b --wait"),
      await nl("flow rerun uploading --wait -f", file),
    ];

    expect(reruns.map(({ code }) => code)).toEqual([0, 0, 0]);
    const notes = reruns.map(({ stderr }) => stderr.includes("earlier upload"));
    expect(notes).toEqual([true, false, false]);
  });

  test("a map is repaired and printed by its name, and an id prints one array", async () => {
    const script = `test $1 != b || test -e ${FIXED}.map && echo "$1,1"`;
    const first = (
      await nl("map -d --here --name sweep -- sh -c", script, "sh", "{}", ":::", "a", "b", "c")
    ).stdout.trim();
    await nl("wait", first);
    await nl("rerun --failed --wait sweep");
    const broken = await nl("map --attach sweep");
    writeFileSync(`${FIXED}.map`, "");

    const repair = (await nl("rerun -q --failed sweep")).stdout.trim();

    expect(broken.stderr).toContain("1 of 3 failed");
    expect(await nl("map --attach sweep")).toMatchObject({ code: 0, stdout: "a,1\nb,1\nc,1\n" });
    expect((await nl("map --attach", repair)).stdout).toBe("b,1\n");
  });

  test("outcomes, failed steps and out-of-date steps outlive the jobs", async () => {
    const run = 'test "$NL_SCHEDULED_DATE" = 2020-01-01';
    const jobs = {
      fetch: { run: "true" },
      check: { run, after: "fetch" },
      publish: { run: "true", after: "check" },
    };
    await apply({ books: { ...TIMES, jobs }, single: { ...TIMES, driver: "auto", run } });
    const range = "--from 2020-01-01 --to 2020-01-02";
    for (const name of ["books", "single"]) await nl(`schedule backfill ${name} ${range} --wait`);
    const only = await nl(
      "schedule backfill books --from 2020-01-01 --to 2020-01-01 --only check --wait",
    );

    await nl("rm -y", ...(await nl("ps --all -q")).stdout.trim().split("\n"));

    expect(only.stderr).toContain("--from-step publish");
    const { stdout } = await nl("schedule history books");
    expect(stdout).toMatch(
      /completed; publish has not followed .*; out of date: publish; jobs deleted/,
    );
    expect(stdout).toContain("failed: check; jobs deleted");
    expect((await nl(`schedule backfill books ${range} --dry-run`)).stderr).toContain(
      "--from-step publish): 2020-01-01",
    );
    for (const name of ["books", "single"])
      expect((await nl(`history ${name}`)).stdout).toContain("50%");
  });
});
