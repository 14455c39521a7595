import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { startPostgres } from "../integrations/postgres.ts";
import { isMissing } from "../support/requirements.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MANUAL, runSteps, shellEnv, stepsOf } from "./harness/manual-page.ts";
import { until } from "./harness/until.ts";

/** The recipes of `nl help incremental`, from the page's text, with loaders that behave like real ones. */

/** In both forms, the names together exceed the 64 KiB of a result variable. */
const BACKLOG = runsTier("release") ? 5_000 : 300;
const NAME_LENGTH = runsTier("release") ? 30 : 240;

const ROWS = 100_000;

/** Each test applies its recipe from another directory. */
const STEPS = stepsOf(`${MANUAL}/incremental.md`).map((step) => ({
  ...step,
  command: step.command.replace(/^nl apply /, "$&--take-over "),
}));
const LOADER = 'cp "$1" out/';
const PAGE = readFileSync(`${MANUAL}/incremental.md`, "utf8");
/** As psql does after `\copy`. */
const PRINTS = "echo COPY 1";
/** As ssh, ffmpeg and `docker exec -i` do. */
const READS = "cat >/dev/null";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const env = shellEnv(lab, cluster);

beforeAll(async () => expect(await cluster.up("--nodes", "1")).toMatchObject({ code: 0 }));
afterAll(() => lab.close());

/** Makes the recipes run `script` before each call of the program. */
function wrap(program: string, script: string): void {
  const text = `#!/bin/sh\n${script}\nexec ${Bun.which(program)} "$@"\n`;
  writeFileSync(lab.path("bin", program), text, { mode: 0o755 });
}

/** Applies the recipe `inbox` in a new directory. Returns the function that delivers files and runs it. */
async function createInbox(name: string, loader = LOADER) {
  const cwd = lab.path(name);
  for (const part of ["schedules", "inbox", "out"])
    mkdirSync(`${cwd}/${part}`, { recursive: true });
  const steps = STEPS.filter(({ command }) => command.endsWith("schedules/inbox.yaml"));
  writeFileSync(`${cwd}/load.sh`, loader);
  await runSteps(steps, { cwd, env });
  return async (files: readonly string[]) => {
    for (const file of files) writeFileSync(`${cwd}/inbox/${file}`, "");
    const { code } = await cluster.nl(["schedule", "run", "inbox", "--wait"], {
      limitMillis: TEST_MILLIS,
    });
    return { code, loaded: readdirSync(`${cwd}/out`).sort() };
  };
}

test.skipIf(isMissing("sqlite"))("orders works with a loader that reads and prints", async () => {
  wrap("sqlite3", `case "$*" in *ATTACH*) ${READS}; ${PRINTS} ;; esac`);
  mkdirSync(lab.path("orders", "schedules"), { recursive: true });
  const steps = STEPS.filter(({ command }) => command.includes("orders"));

  const output = await runSteps(steps, { cwd: lab.path("orders"), env });

  expect(output).toContain("tea,jam,rye");
});

test.skipIf(isMissing("sqlite"))("orders loads a row that appears below the cursor", async () => {
  mkdirSync(lab.path("commits", "schedules"), { recursive: true });
  const setup = STEPS.filter(({ command }) => /orders\.yaml$|CREATE TABLE/.test(command));
  const command = `sqlite3 shop.db "INSERT INTO orders (id) VALUES (1), (3)"
    nl schedule run orders --unset-previous-result --wait
    sqlite3 shop.db "INSERT INTO orders (id) VALUES (2), (4)"
    nl schedule run orders --wait
    sqlite3 warehouse.db "SELECT group_concat(id) FROM orders"`;

  await runSteps([...setup, { command, expected: ["1,2,3,4"] }], { cwd: lab.path("commits"), env });
});

test.skipIf(isMissing("sqlite"))("orders continues after its newest row is deleted", async () => {
  mkdirSync(lab.path("deletes", "schedules"), { recursive: true });
  const setup = STEPS.filter(({ command }) => /orders\.yaml$|CREATE TABLE/.test(command));
  const command = `sqlite3 shop.db "INSERT INTO orders (item) VALUES ('a'), ('b')"
    nl schedule run orders --unset-previous-result --wait
    sqlite3 shop.db "DELETE FROM orders WHERE item = 'b'"
    nl schedule run orders --wait
    sqlite3 shop.db "INSERT INTO orders (item) VALUES ('c')"
    nl schedule run orders --wait
    sqlite3 warehouse.db "SELECT group_concat(item) FROM orders"`;

  await runSteps([...setup, { command, expected: ["a,b,c"] }], { cwd: lab.path("deletes"), env });
});

test.skipIf(isMissing("sqlite"))("orders waits for a transaction of the shop", async () => {
  mkdirSync(lab.path("locks", "schedules"), { recursive: true });
  const setup = STEPS.filter(({ command }) => /orders\.yaml$|CREATE TABLE/.test(command));
  const command = `sqlite3 shop.db "BEGIN EXCLUSIVE; INSERT INTO orders (item) VALUES ('a')" \\
      ".shell nl schedule run orders --unset-previous-result >id; sleep 1" COMMIT
    nl wait "$(cat id)"
    sqlite3 warehouse.db "SELECT group_concat(item) FROM orders"`;

  await runSteps([...setup, { command, expected: ["a"] }], { cwd: lab.path("locks"), env });
});

test.each([
  ["reads standard input", READS, ["11", "12", "13"], ["14"]],
  ["prints", PRINTS, ["21"], ["22"]],
])("inbox loads every file with a loader that %s", async (_, script, first, second) => {
  const load = await createInbox(`loader-${first[0]}`, `${script}; ${LOADER}`);

  await load(first);

  expect(await load(second)).toEqual({ code: 0, loaded: [...first, ...second] });
});

test("inbox loads a late file with an earlier name, and names with special characters", async () => {
  const load = await createInbox("late");
  const late = ["-n", "31", "31 *", "31\\c"];

  await load(["32"]);

  expect(await load(late)).toEqual({ code: 0, loaded: [...late, "32"] });
});

test("inbox loads the files after a bad one, fails, and tries that one again", async () => {
  const load = await createInbox("failure", `case "$1" in */42) exit 1 ;; esac; ${LOADER}`);

  const failed = await load(["41", "42", "43"]);
  writeFileSync(lab.path("failure", "load.sh"), LOADER);

  expect(failed).toEqual({ code: 1, loaded: ["41", "43"] });
  expect(await load([])).toEqual({ code: 0, loaded: ["41", "42", "43"] });
});

test("inbox loads a name again that has arrived again during its load", async () => {
  const load = await createInbox(
    "again",
    'cat "$1" >>read; if test -e next; then mv next inbox/export; fi',
  );
  writeFileSync(lab.path("again", "inbox", "export"), "first\n");
  writeFileSync(lab.path("again", "next"), "second\n");

  for (let left = 3; left > 0; left--) await load([]);

  expect(readFileSync(lab.path("again", "read"), "utf8")).toBe("first\nsecond\n");
});

test("inbox ignores a subdirectory, and fails without its directory", async () => {
  const load = await createInbox("directories");
  mkdirSync(lab.path("directories", "inbox", "old"));

  expect(await load(["45"])).toEqual({ code: 0, loaded: ["45"] });
  rmSync(lab.path("directories", "inbox"), { recursive: true });
  expect((await load([])).code).not.toBe(0);
});

/** Leaves the start of the sender's file under its final name, as `rsync -P` does. */
async function interruptRsync(cwd: string, source: string, target: string): Promise<void> {
  const rsync = Bun.spawn(["rsync", "-aP", "--bwlimit=100", source, target], {
    cwd,
    stdout: "ignore",
    stderr: "ignore",
  });
  const sizes = (pattern: string): number[] =>
    [...new Bun.Glob(`${target}${pattern}`).scanSync({ cwd, dot: true })].map(
      (path) => Bun.file(`${cwd}/${path}`).size,
    );
  await until("rsync has written a part", () => sizes(".*").some(Boolean));
  rsync.kill();
  await until("rsync has kept the part", () => sizes("*.csv").length > 0);
  await rsync.exited;
}

/** Rows of 16 bytes, so that a transfer stops between two of them. */
const rows = (count: number): string =>
  Array.from({ length: count }, (_, at) => `${1_000_000 + at},teapots\n`).join("");

test.skipIf(isMissing("rsync", "postgres"))(
  "inbox leaves each row in PostgreSQL once, after an interrupted rsync, a resend and a correction",
  async () => {
    await using postgres = await startPostgres(lab);
    await postgres.query("CREATE TABLE sales (file text, id int, item text)");
    const variables = Object.entries(postgres.env).map(([name, value]) => `${name}='${value}'`);
    const [, loader, sql = ""] = /```sh\n(psql.*?)```.*?```sql\n(.*?)```/s.exec(PAGE) ?? [];
    const load = await createInbox("rsync", `export ${variables.join(" ")}; ${loader}`);
    const cwd = lab.path("rsync");
    writeFileSync(`${cwd}/load.sql`, sql);
    mkdirSync(`${cwd}/sender`);
    const loaded = async () => [
      (await load([])).code,
      Number(await postgres.query("SELECT count(*) FROM sales")),
    ];
    const send = async (name: string, text: string) => {
      writeFileSync(`${cwd}/sender/${name}`, text);
      await Bun.$`rsync -aP sender/ inbox/`.cwd(cwd).quiet();
      return loaded();
    };
    writeFileSync(`${cwd}/sender/day.csv`, rows(ROWS));

    await interruptRsync(cwd, "sender/", "inbox/");
    const [, partial] = await loaded();
    const later = [await send("it's.csv", "bad,row\n"), await send("it's.csv", rows(2))];
    rmSync(`${cwd}/inbox/day.csv`);
    later.push(await send("it's.csv", rows(1)));

    expect(partial).toBeWithin(1, ROWS);
    expect(later).toEqual([
      [1, ROWS],
      [0, ROWS + 2],
      [0, ROWS + 1],
    ]);
  },
);

test.skipIf(isMissing("rsync"))(
  "fetch resumes a download, and passes on all of its files",
  async () => {
    const cwd = lab.path("fetch");
    const [date, yaml = ""] = ["2020-01-01", /```yaml\n(fetch:.*?)```/s.exec(PAGE)?.[1]];
    for (const part of ["server", "parts"])
      mkdirSync(`${cwd}/${part}/${date}`, { recursive: true });
    writeFileSync(`${cwd}/server/${date}/day.csv`, rows(ROWS));
    await interruptRsync(cwd, `server/${date}/`, `parts/${date}/`);
    const jobs = Bun.YAML.parse(yaml.replace("server:", "server/"));
    const fetch = { cron: "@daily", paused: true, defaults: { here: "." }, jobs };
    writeFileSync(`${cwd}/fetch.yaml`, JSON.stringify({ schedules: { fetch } }));
    const command = `nl apply -f fetch.yaml; nl schedule backfill fetch --from ${date} --to ${date} --wait
    nl cp --flow fetch --date ${date} fetch:day.csv - | wc -l`;

    await runSteps([{ command, expected: [`${ROWS}`] }], { cwd, env });
  },
);

test(`inbox loads a backlog of ${BACKLOG} files in one run`, async () => {
  const load = await createInbox("backlog");
  const files = Array.from({ length: BACKLOG }, (_, i) => `${50_000 + i}`.padEnd(NAME_LENGTH, "x"));

  const { code, loaded } = await load(files);

  expect([code, loaded.length]).toEqual([0, BACKLOG]);
});
