import { afterAll, beforeAll, expect, test } from "bun:test";
import { globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { startPostgres } from "../integrations/postgres.ts";
import { isMissing } from "../support/requirements.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MANUAL, runSteps, shellEnv, stepsOf } from "./harness/manual-page.ts";

/** The recipes of `nl help incremental`, from the page's text, with loaders that behave like real ones. */

/** In both forms, the names together exceed the 64 KiB of a result variable. */
const BACKLOG = runsTier("release") ? 5_000 : 300;
const NAME_LENGTH = runsTier("release") ? 30 : 240;

const STEPS = stepsOf(`${MANUAL}/incremental.md`);
const LOADER = 'cp "$file" out/';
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
  const edited = steps.map((step) => ({
    ...step,
    command: step.command.replace(LOADER, () => loader),
  }));
  await runSteps(edited, { cwd, env });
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
  wrap("cp", script);
  const load = await createInbox(`loader-${first[0]}`);

  await load(first);

  expect(await load(second)).toEqual({ code: 0, loaded: [...first, ...second] });
});

test("inbox loads a late file with an earlier name, and names with special characters", async () => {
  wrap("cp", "");
  const load = await createInbox("late");
  const late = ["-n", "31", "31 *", "31\\c"];

  await load(["32"]);

  expect(await load(late)).toEqual({ code: 0, loaded: [...late, "32"] });
});

test("inbox loads the files after a bad one, fails, and tries that one again", async () => {
  wrap("cp", 'case "$1" in */42) exit 1 ;; esac');
  const load = await createInbox("failure");

  const failed = await load(["41", "42", "43"]);
  wrap("cp", "");

  expect(failed).toEqual({ code: 1, loaded: ["41", "43"] });
  expect(await load([])).toEqual({ code: 0, loaded: ["41", "42", "43"] });
});

test("inbox fails with the first command of a loader's pipe", async () => {
  const load = await createInbox("pipe", 'gunzip -c "$file" | cat');

  expect(await load(["truncated.gz"])).toMatchObject({ code: 1 });
  expect(globSync("loaded/*/*", { cwd: lab.path("pipe") })).toEqual([]);
});

test("inbox is not empty until a success has followed the files of a failed run", async () => {
  wrap("cp", 'case "$1" in */bad) exit 1 ;; esac');
  const load = await createInbox("deleted");
  const isNextEmpty = async (): Promise<boolean> => {
    expect(await load([])).toEqual({ code: 0, loaded: ["44"] });
    const { stdout } = await cluster.nl(["schedule", "history", "inbox", "--limit", "1"]);
    return stdout.includes("empty");
  };

  await load(["44", "bad"]);
  for (const path of globSync(lab.path("deleted", "loading/*/bad"))) rmSync(path);

  expect([await isNextEmpty(), await isNextEmpty()]).toEqual([false, true]);
});

test.each([
  ["succeeds", "true", "first\nsecond\n"],
  ["fails", "exit 1", "first\nfirst\nsecond\n"],
])("inbox loads a name that arrives again during a load that %s", async (name, end, expected) => {
  wrap("cp", `cat "$1" >>read; if test -e next; then mv next inbox/export; ${end}; fi`);
  const load = await createInbox(name);
  writeFileSync(lab.path(name, "inbox", "export"), "first\n");
  writeFileSync(lab.path(name, "next"), "second\n");

  await load([]);
  await load([]);

  expect(readFileSync(lab.path(name, "read"), "utf8")).toBe(expected);
});

test("inbox ignores a subdirectory, and fails without its directory", async () => {
  wrap("cp", "");
  const load = await createInbox("directories");
  mkdirSync(lab.path("directories", "inbox", "old"));

  expect(await load(["45"])).toEqual({ code: 0, loaded: ["45"] });
  rmSync(lab.path("directories", "inbox"), { recursive: true });
  expect((await load([])).code).not.toBe(0);
});

test.skipIf(isMissing("rsync", "postgres"))(
  "inbox loads what rsync sends into PostgreSQL once",
  async () => {
    await using postgres = await startPostgres(lab);
    await postgres.query("CREATE TABLE days (day int)");
    const variables = Object.entries(postgres.env).map(([name, value]) => `${name}='${value}'`);
    const loader = /```sh\n(.*psql.*)/.exec(readFileSync(`${MANUAL}/incremental.md`, "utf8"))?.[1];
    const load = await createInbox("rsync", `export ${variables.join(" ")}; ${loader}`);
    const cwd = lab.path("rsync");
    mkdirSync(`${cwd}/logger`);
    const send = async (name: string, ...days: readonly string[]) => {
      const statements = days.map((day) => `INSERT INTO days VALUES (${day});\n`);
      writeFileSync(`${cwd}/logger/${name}`, statements.join(""));
      await Bun.$`rsync -a logger/ inbox/`.cwd(cwd);
      return (await load([])).code;
    };

    const codes = [await send("a", "1"), await send("b", "2", "'bad'"), await send("c", "3")];
    for (const path of globSync(`${cwd}/loading/*/b`)) rmSync(path);
    codes.push(await send("b", "2"), await send("a", "4"));
    // Without its last 8 bytes, gunzip writes all of a file before it fails.
    writeFileSync(`${cwd}/inbox/cut`, Bun.gzipSync("INSERT INTO days VALUES (5);\n").slice(0, -8));
    codes.push((await load([])).code);

    expect(codes).toEqual([0, 1, 1, 0, 0, 1]);
    expect(await postgres.query("SELECT array_agg(day ORDER BY day) FROM days")).toBe("{1,2,3,4}");
  },
);

test(`inbox loads a backlog of ${BACKLOG} files in one run`, async () => {
  rmSync(lab.path("bin", "cp"), { force: true });
  const load = await createInbox("backlog");
  const files = Array.from({ length: BACKLOG }, (_, i) => `${50_000 + i}`.padEnd(NAME_LENGTH, "x"));

  const { code, loaded } = await load(files);

  expect([code, loaded.length]).toEqual([0, BACKLOG]);
});
