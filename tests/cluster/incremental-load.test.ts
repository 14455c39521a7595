import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { isMissing, processDriver } from "../support/requirements.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { send } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/** `carry` and `empty_on_exit` on three real nodes. The last test removes one of them. */

const RUNS = runsTier("release") ? 200 : 12;
const RUNS_PER_KILL = runsTier("release") ? 10 : 4;
/** A run that succeeds. */
const LOSS_AT = runsTier("release") ? 151 : 8;
const YEARLY = "0 0 1 1 *";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const nl = (line: string) => cluster.nl(line.split(" "));

beforeAll(async () => expect(await cluster.up()).toMatchObject({ code: 0 }));
afterAll(() => lab.close());

async function apply(name: string, schedule: object): Promise<void> {
  const schedules = { [name]: { cron: YEARLY, ...schedule } };
  writeFileSync(lab.path(`${name}.yaml`), JSON.stringify({ schedules }));
  expect(await nl(`apply -f ${name}.yaml`)).toMatchObject({ code: 0 });
}

async function read(name: string) {
  const client = cluster.client();
  const { schedule } = await until("the schedule is read", async () =>
    value(await client.getSchedule(name)),
  );
  client.close();
  return { carried: schedule?.carried?.value, last: schedule?.history.at(-1) };
}

const DRIVERS = {
  sandbox: { driver: processDriver() },
  here: { here: "." },
  ...(!isMissing("docker") && { docker: { driver: "docker" } }),
};

test.each(Object.entries(DRIVERS))(
  "a step in %s carries a file or its output",
  async (name, at) => {
    const run = 'echo $((NL_PREVIOUS_RESULT + 1)) | tee "$NL_OUTPUTS/n.json"';

    for (const result of ["n.json", { from: "stdout" }]) {
      await apply(name, { ...at, run, outputs: "required", result, carry: true });
      expect(await nl(`schedule run ${name} --wait`)).toMatchObject({ code: 0 });
    }

    expect(await read(name)).toMatchObject({ carried: "2", last: { previousResult: "1" } });
  },
);

test.each([
  ["is missing", "true"],
  ["is not valid JSON", "echo tea >n.json"],
  ["exceeds 4 KiB", "seq 2000 | tr -d '\\n' >n.json"],
])("a result that %s fails the run, and is never taken for an empty one", async (problem, run) => {
  await apply("bad", {
    ...DRIVERS.sandbox,
    run,
    result: "n.json",
    carry: true,
    empty_on_exit: 1,
    accept: "common-exit-code",
  });

  const ran = await nl("schedule run bad --previous-result 7 --wait");

  expect(ran.code).not.toBe(0);
  expect((await nl("inspect bad")).stdout).toContain(problem);
  expect(await read("bad")).toMatchObject({ carried: "7", last: { state: "failed" } });
});

test("a text cursor with several lines fails its step once, unless the step allows that", async () => {
  const result = { from: "stdout", format: "text" };
  const step = { ...DRIVERS.sandbox, run: "echo INSERT; echo 42", result, carry: true, retries: 1 };
  await apply("lines", step);
  await nl("schedule run lines --previous-result 7 --wait");
  const failed = await read("lines");
  const { attempts } = JSON.parse((await nl("inspect lines")).stdout);

  await apply("lines", { ...step, multiline_cursor: true });
  await nl("schedule run lines --wait");

  expect([failed.carried, attempts.length]).toEqual(["7", 1]);
  expect((await read("lines")).carried).toBe("INSERT\n42");
});

test("nl explain names the cause of a held cursor, and succeeds", async () => {
  const list = { run: "echo []", result: { from: "stdout" }, carry: true };
  const fetch = { array: { items_from: "list" }, run: "true" };
  const jobs = { list, fetch, store: { after: "fetch", run: "true" } };
  await apply("held", { accept: "held-cursor", defaults: DRIVERS.here, jobs });
  await nl("schedule run held --wait");

  const { code, stderr } = await nl("explain held");

  expect(stderr).toContain("the cursor has been held since");
  expect(code).toBe(0);
});

test("the files of a failed run are rejected, and last-success selects the good one", async () => {
  const run = 'echo "\\"$NL_SCHEDULED_DATE\\"" >day.json; test $NL_SCHEDULED_DATE = 2024-03-01';
  await apply("dump", { ...DRIVERS.sandbox, cron: "0 2 1,2 3 *", run, result: "day.json" });
  await nl("schedule backfill dump --from 2024-03-01 --to 2024-03-02 --wait");

  for (const line of ["result dump", "cp dump:day.json -", "logs dump"]) {
    const [last, good] = await Promise.all([nl(line), nl(`${line} --date last-success`)]);
    expect(last.stderr).toMatch(/the run of dump for 2024-03-02 (02:00 )?failed/);
    expect(good).toMatchObject({ code: 0, stderr: expect.not.stringContaining("failed") });
    if (line === "logs dump") continue;
    expect(last).toMatchObject({ code: 4, stdout: "" });
    expect(last.stderr).toContain("use --date last-success");
    expect(good.stdout).toContain("2024-03-01");
  }
  const headers = { authorization: `Bearer ${(await nl("token create")).stdout.trim()}` };
  const { webAddress } = value(await cluster.client().getStatus());
  const stateOf = async (date: string) =>
    (await fetch(`${webAddress}/v1/jobs/dump?date=${date}`, { headers })).headers.get(
      "nl-run-state",
    );
  expect([await stateOf("last"), await stateOf("last-success")]).toEqual(["failed", "completed"]);
  const read = async (query: string) =>
    (await fetch(`${webAddress}/v1/jobs/dump/artifacts/day.json?${query}`, { headers })).status;
  const queries = ["date=last", "date=last&attempt=1", "date=last-success"];
  expect(await Promise.all(queries.map(read))).toEqual([409, 200, 200]);
});

const SQLITE = 'sqlite3 -cmd ".timeout 60000"';

/** `write` appends, so that a repetition shows. With the file `fail`, it omits its last row. */
const LOAD = {
  defaults: { here: "load", retries: 2 },
  jobs: {
    read: {
      run: `to=$(${SQLITE} data.db "SELECT coalesce(max(id), 0) FROM source")
        test $to -gt \${NL_PREVIOUS_RESULT:-0} || exit 99; echo $to`,
      result: { from: "stdout" },
      carry: true,
      empty_on_exit: 99,
    },
    write: {
      after: "read",
      retries: 0,
      run: `short=0; test ! -e fail || short=1
        ${SQLITE} data.db "INSERT INTO sink SELECT id, \${NL_PREVIOUS_RESULT:-0} FROM source
          WHERE id > \${NL_PREVIOUS_RESULT:-0} AND id <= $NL_RESULT_READ - $short"; exit $short`,
    },
  },
};

function createTables(): Database {
  mkdirSync(lab.path("load"));
  const db = new Database(lab.path("load", "data.db"));
  db.run(`PRAGMA busy_timeout = 60000;
    CREATE TABLE source (id INTEGER PRIMARY KEY); CREATE TABLE sink (id, received)`);
  for (const path of ["load", "load/data.db"]) chmodSync(lab.path(path), 0o777);
  return db;
}

async function restartLeader(): Promise<void> {
  await cluster.kill(await cluster.leader());
  expect(await cluster.up()).toMatchObject({ code: 0 });
}

/** The node that has just produced the carried result. */
async function loseNodeWithDisk(): Promise<void> {
  const [first] = (await read("load")).last?.jobs ?? [];
  const nodeId = value(await cluster.client().getJob(first?.id ?? "")).job?.nodeId ?? "";
  const taskHost = cluster.taskHostPid(nodeId);
  await cluster.kill(nodeId);
  send(taskHost, "SIGKILL");
  rmSync(join(cluster.root, nodeId), { recursive: true, maxRetries: 10 });
  await until("the node has left", async () => (await nl(`cluster leave ${nodeId}`)).code === 0);
}

async function runWithFaults(number: number): Promise<void> {
  if (number % 7 === 2) writeFileSync(lab.path("load", "fail"), "");
  const before = (await read("load")).last?.instant;
  const running = nl("schedule run load --wait");
  if (number % RUNS_PER_KILL === 3) {
    await until("the run starts", async () => (await read("load")).last?.instant !== before);
    await restartLeader();
  }
  expect(await running).toMatchObject({ code: number % 7 === 2 ? expect.any(Number) : 0 });
  rmSync(lab.path("load", "fail"), { force: true });
  if (number === LOSS_AT) await loseNodeWithDisk();
}

test.skipIf(isMissing("sqlite"))(
  `${RUNS} runs skip no row of a growing table, while leaders are killed and a disk is lost`,
  async () => {
    using db = createTables();
    const count = (query: string) => Number(db.query(`SELECT ${query}`).values()[0]?.[0]);
    await apply("load", LOAD);
    const outcomes: Record<string, number> = {};
    let cursor = 0;

    for (let number = 1; number <= RUNS; number++) {
      if (number % 5 !== 0) db.run("INSERT INTO source VALUES (NULL), (NULL), (NULL)");
      await runWithFaults(number);

      const { carried, last } = await read("load");
      const outcome = last?.empty ? "empty" : `${last?.state}`;
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
      expect(Number(last?.previousResult ?? 0)).toBe(cursor);
      if (outcome === "completed") cursor = count("max(id) FROM source");
      expect(Number(carried)).toBe(cursor);
      expect(count(`count(DISTINCT id) FROM sink WHERE id <= ${cursor}`)).toBe(cursor);
    }

    const repeated = count("count(*) - count(DISTINCT id) FROM sink");
    console.log(`${cursor} rows, ${repeated} repetitions: ${JSON.stringify(outcomes)}`);
    expect(Object.keys(outcomes).sort()).toEqual(["completed", "empty", "failed"]);
    expect(cursor).toBe(count("max(id) FROM source"));
    // Only runs that received the same value have written the same row.
    expect(count("count(*) FROM (SELECT DISTINCT id, received FROM sink)")).toBe(cursor);
  },
  TEST_MILLIS * Math.ceil(RUNS / 20),
);
