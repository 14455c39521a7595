import { afterAll, beforeAll, beforeEach, expect, test } from "bun:test";
import { mkdirSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { EXIT_SKIP } from "../../engine/model/jobs/crontab-check.ts";
import { Repository } from "../apply/testing/repository.ts";
import { runInProcess } from "../cli/testing/run-in-process.ts";
import { adoptionDirectory, saveAdoption } from "./adoption.ts";
import { entryLines } from "./entry-lines.ts";
import { planMove } from "./plan-move.ts";
import { ESCAPES, parseMeasurement } from "./probe.ts";
import { saveStartScript } from "./start-script.ts";
import { stoppedLineReports } from "./stopped-lines.ts";

/** `tests/integrations/crontab-adoption.test.ts` has real crons. */
const CRONTAB = `#!/bin/sh
cd "$HOME"; if [ -e denied ]; then echo 'not allowed' >&2; exit 1; fi
if [ "$1" = - ]; then cat >table; else cat table; fi`;

const MEASUREMENT = parseMeasurement(
  ["0", "0", "0027", "19", ESCAPES.debian, "readable", "n 200", "PATH=/bin", ""].join("\0"),
);
const YEARLY = "0 3 1 1 *";
const UNKNOWN = { measurement: MEASUREMENT, lines: {}, foreign: new Set<string>() };

let repository: Repository;
let env: Readonly<Record<string, string>>;

beforeAll(async () => {
  repository = await Repository.start();
  const home = join(repository.root, "home");
  mkdirSync(home);
  writeFileSync(join(home, "crontab"), CRONTAB, { mode: 0o755 });
  env = { HOME: home, PATH: `${home}:/usr/bin:/bin` };
});
afterAll(() => repository.stop());

beforeEach(async () => {
  rmSync(file("denied"), { force: true });
  adopt(repository.connection());
  await synced();
});

const file = (name: string): string => join(repository.root, "home", name);

const adopt = (cluster: Readonly<Record<string, string>>): void =>
  saveAdoption(adoptionDirectory(env), {
    format: 1,
    runner: "",
    lines: {},
    cluster,
    measurement: MEASUREMENT,
  });

/** The clock is in the middle of a minute, at most 30 s from the real one. */
const crontab = (words: string, laterMillis = 0) =>
  runInProcess(["crontab", ...words.split(" ")], "", {
    env,
    now: () => Math.floor(Date.now() / 60_000) * 60_000 + 30_000 + laterMillis,
  });

const write = (...lines: readonly string[]): void =>
  writeFileSync(file("table"), lines.map((line) => `${line}\n`).join(""), "latin1");

async function synced(...lines: readonly string[]): Promise<string> {
  write(...lines);
  return (await crontab("sync -q")).err;
}

const names = async (): Promise<string> => (await repository.nl(["schedule", "ls", "-q"])).out;
const exported = async (name: string): Promise<string> =>
  (await repository.nl(["schedule", "export", name])).out;
const checked = async (name: string, laterMillis = 0): Promise<number> =>
  (await crontab(`check ${name}`, laterMillis)).code;

test("an edit keeps the pause, the fields and the variables that were set in nl", async () => {
  await synced("A=1", "B=1", `#nl:a ${YEARLY} old`);
  const own = (await exported("a"))
    .replace("once: true", "retries: 2\n    paused: true")
    .replace("env:", "env:\n      OWN: kept");
  await repository.nl(["apply", "-"], { stdin: own });

  expect(await synced("A=2", "#nl:a 5 4 1 1 * new")).toBe("");

  const definition = await exported("a");
  for (const text of ["count: 2", "paused: true", "kept", 'A: "2"', "5 4 1 1 *", "new"])
    expect(definition).toContain(text);
  expect(definition).not.toMatch(/once|B:|\bold\b/);
});

test("a schedule that a restore has set back gets its line again, and keeps its retries", async () => {
  await synced("DELETED=1", `#nl:a ${YEARLY} old%input`);
  const own = (await exported("a")).replace("once: true", "retries: 2");
  await repository.nl(["apply", "-"], { stdin: own });
  // This is what a later edit leaves on the machine, when the cluster has lost it.
  const path = join(adoptionDirectory(env), "adoption.json");
  const saved = JSON.parse(readFileSync(path, "utf8"));
  const { stdin: _, env: variables, ...fields } = saved.lines.a.fields;
  const edited = { cron: "5 4 1 1 *", command: ["/bin/sh", "-c", "new"] };
  saved.lines.a.fields = { ...fields, ...edited, env: { ...variables, DELETED: undefined } };
  saved.lines.a.updatedAt += 3_600_000;
  writeFileSync(path, JSON.stringify(saved));

  expect(await synced("#nl:a 5 4 1 1 * new")).toBe("");

  const definition = await exported("a");
  for (const text of ["count: 2", "5 4 1 1 *", "new"]) expect(definition).toContain(text);
  expect(definition).not.toMatch(/once|DELETED|input|\bold\b/);
});

test("adopt names the schedules that it would remove", async () => {
  await synced(`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} y`);
  write(`${YEARLY} other`, `# #nl:b ${YEARLY} y`);
  const flags = Object.entries(repository.connection()).map(
    ([flag, value]) => `--${flag}=${value}`,
  );

  const { err } = await crontab(`adopt ${flags.join(" ")}`);

  expect(err).toContain("will be removed:\n  a\nerror");
});

test("a copy gets its own schedule, and each keeps it when the other is deleted", async () => {
  await synced(`#nl:a ${YEARLY} first`, `${YEARLY} for-cron`);
  await synced(`#nl:a ${YEARLY} copy`, `#nl:a ${YEARLY} first`, `${YEARLY} for-cron`);
  expect(await names()).toBe("a\na-2\n");

  write(`#nl:a ${YEARLY} copy`);

  expect([await checked("a"), await checked("a-2")]).toEqual([EXIT_SKIP, 0]);
  await crontab("sync");
  expect(await names()).toBe("a-2\n");
  expect(await exported("a-2")).toContain("copy");
});

test.each([
  ["61 3 1 1 * old", "cron"],
  ["@reboot old", "@reboot"],
  ["A=1", "neither a cron entry"],
  [`${YEARLY} caf\xe9`, "not UTF-8"],
  [`${YEARLY} old\r`, "carriage return"],
])("%j is reported once, and its former version continues", async (line, cause) => {
  await synced(`#nl:a ${YEARLY} old`, `#nl:b ${YEARLY} other`);
  const before = [await exported("a"), await exported("b")];

  expect(await synced(`#nl:a ${line}`, `#nl:b ${YEARLY} other`)).toContain(cause);

  expect(await crontab("sync -q")).toMatchObject({ code: 0, err: "" });
  expect([await exported("a"), await exported("b")]).toEqual(before);
  expect(await checked("a", 600_000)).toBe(0);
});

test("nl status names a line that is not applied, also on a machine without mail", async () => {
  const flags = Object.entries(repository.connection()).map(
    ([flag, value]) => `--${flag}=${value}`,
  );
  const notes = async () => (await runInProcess(["status", ...flags], "", { env })).err;
  await synced(`#nl:a ${YEARLY} x`);

  await synced("#nl:a 61 3 1 1 * x");
  expect(await notes()).toContain("! nl cannot apply the line a of your crontab");

  write(`#nl:a ${YEARLY} x`);
  await crontab("sync");
  expect(await notes()).not.toContain("crontab");
});

test.each([[[]], [[`${YEARLY} x`]], [[`# #nl:a ${YEARLY} x`]], [[`#nl:a # ${YEARLY} x`]]])(
  "a time is skipped once the crontab is %j",
  async (lines) => {
    await synced(`#nl:a ${YEARLY} x`);

    write(...lines);

    expect(await checked("a")).toBe(EXIT_SKIP);
  },
);

test.each([`# #nl:a ${YEARLY} x`, `#nl:a #${YEARLY} x`])(
  "%j keeps its schedule and its pause, until it is deleted",
  async (commented) => {
    await synced(`#nl:a ${YEARLY} x`);
    await repository.nl(["schedule", "pause", "a"]);

    expect(await synced(commented)).toBe("");
    expect(await checked("a")).toBe(EXIT_SKIP);
    expect(await synced(`#nl:a ${YEARLY} x`)).toBe("");

    expect(await exported("a")).toContain("paused: true");
    await synced(commented);
    await synced();
    expect(await names()).toBe("");
  },
);

test("a schedule that stops with a line that is commented out is reported once", async () => {
  await synced(`#nl:a ${YEARLY} x`);
  await repository.nl(["apply", "-"], { stdin: "schedules: {report: {needs: [a], run: own}}" });

  const reports = [await synced(`# #nl:a ${YEARLY} x`), (await crontab("sync -q")).err];
  await repository.nl(["schedule", "rm", "report"]);

  expect(reports).toEqual([expect.stringContaining("the schedule report does not run"), ""]);
});

test("an edited copy keeps its schedule while the original is commented out", async () => {
  await synced(`#nl:a ${YEARLY} first`, `#nl:a ${YEARLY} copy`);
  await synced(`##nl:a ${YEARLY} first`, `#nl:a ${YEARLY} copy`);

  await synced(`##nl:a ${YEARLY} first`, `#nl:a ${YEARLY} edited`);

  expect(await names()).toBe("a\na-2\n");
  expect(await exported("a-2")).toContain("edited");
});

test("a new line does not get the schedule of one that is commented out", () => {
  const { moving } = planMove([`# #nl:x ${YEARLY} x`, `${YEARLY} x`], UNKNOWN);

  expect([...moving.keys()]).toEqual(["x-2"]);
});

test("a copy does not get the schedule and the pause of a line that is commented out", async () => {
  await synced(`#nl:a ${YEARLY} x`, `#nl:a-2 ${YEARLY} y`);

  await synced(`#nl:a ${YEARLY} x`, `#nl:a ${YEARLY} copy`, `# #nl:a-2 ${YEARLY} y`);

  expect(await names()).toBe("a\na-2\na-3\n");
  expect(await exported("a-3")).toContain("copy");
});

test("a line that is adopted twice keeps both schedules when a third is added", async () => {
  await synced(`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} x`, `${YEARLY} x`);

  expect(await names()).toBe("a\nb\n");
});

test("a line that an installer adds again runs only in cron, also after release", async () => {
  const others = [`#nl:b ${YEARLY} y`, "A=1", `${YEARLY} y`];
  await synced(`#nl:a ${YEARLY} x`, ...others);

  write(`#nl:a ${YEARLY} x`, `${YEARLY} x`, ...others, `# #nl:c ${YEARLY} z`);

  expect([await checked("a"), await checked("b")]).toEqual([EXIT_SKIP, 0]);
  await crontab("sync");
  expect(await names()).toBe("b\n");
  await crontab("release -y");
  expect(readFileSync(file("table"), "utf8")).toBe(
    `${YEARLY} x\n${YEARLY} y\nA=1\n${YEARLY} y\n# ${YEARLY} z\n`,
  );
});

test.each([
  ["an installer adds the line again", [`#nl:a ${YEARLY} x`]],
  ["its twin loses its prefix", [`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} x`]],
])("a line with a prefix that stops because %s is reported once", async (_, adopted) => {
  await synced(...adopted);

  const reports = [
    await synced(`#nl:a ${YEARLY} x`, `${YEARLY} x`),
    (await crontab("sync -q")).err,
  ];

  expect(reports).toEqual([expect.stringContaining("nl does not run the line a"), ""]);
  write(`${YEARLY} x`);
  expect(await crontab("sync")).toMatchObject({ code: 0 });
});

test("a line that is edited to start in the next minute starts then, unless it is paused", async () => {
  await synced(`#nl:edited ${YEARLY} x`, `#nl:paused ${YEARLY} y`);
  await repository.nl(["schedule", "pause", "paused"]);
  write(`#nl:edited ${YEARLY} x`, `#nl:paused ${YEARLY} y`, "#nl:due * * * * * z");
  await crontab("sync");

  const due = ["#nl:edited * * * * * x", "#nl:paused * * * * * y", "#nl:due */1 * * * * z"];
  expect(await synced(...due)).toBe("");

  const hasBackfill = async (name: string): Promise<boolean> =>
    (await repository.nl(["schedule", "backfill", name])).out !== "";
  const started = await Promise.all(["edited", "paused", "due"].map(hasBackfill));
  expect(started).toEqual([true, false, false]);
});

test.each([
  ["~/bin/nl status >/dev/null || ~/bin/nl up", false],
  ["nl --context prod doctor", false],
  ["(nl worker up)", false],
  ["nl snapshot save backup", true],
  ["nl -ba list | mail -s status ann", true],
  ["./panl status", true],
])("%j moves to nl: %p", (command, moves) => {
  expect(planMove([`${YEARLY} ${command}`], UNKNOWN).moving.size).toBe(Number(moves));
});

test("only cronie takes MAILTO from the machine's variables", () => {
  const [debian, cronie] = [ESCAPES.debian, ESCAPES.cronie].map((escapes) =>
    entryLines([`${YEARLY} x`], { ...MEASUREMENT, escapes, variables: { MAILTO: "ops" } }),
  );

  expect(cronie?.[0]?.translate()).toMatchObject({ value: { mailto: "ops" } });
  expect(debian?.[0]?.translate()).not.toMatchObject({ value: { mailto: "ops" } });
});

test("the former version of an edited line starts for two minutes, and other lines always", async () => {
  await synced(`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} y`);

  write(`#nl:a ${YEARLY} x`, "A=1", `#nl:b ${YEARLY} y`);

  expect(await checked("b")).toBe(0);
  expect([await checked("a", 180_000), await checked("b", 180_000)]).toEqual([0, EXIT_SKIP]);
});

test("a crontab that cannot be read is reported once, and keeps its lines", async () => {
  await synced(`#nl:a ${YEARLY} x`);

  writeFileSync(file("denied"), "");

  expect((await crontab("sync -q")).err).toContain("cannot read your crontab: not allowed");
  expect((await crontab("sync -q")).err).toBe("");
  expect([await names(), await checked("a")]).toEqual(["a\n", 0]);
});

test("a removed schedule returns, and that of another project is never replaced", async () => {
  await repository.nl(["apply", "-"], { stdin: "schedules: {b: {cron: '@yearly', run: own}}" });
  await synced(`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} y`);

  await repository.nl(["schedule", "rm", "a"]);

  expect((await crontab("sync -q")).err).toContain("has created the schedule a again");
  expect(await names()).toBe("a\nb\nb-2\n");
  await synced();
  expect(await exported("b")).toContain("own");
  await repository.nl(["schedule", "rm", "b"]);
});

test.each([
  ["a project", "a", ["--project", "git", "--take-over"]],
  ["a copy", "copy", []],
])("%s cannot keep the check, which would skip it without the line", async (_, name, flags) => {
  await synced(`#nl:a ${YEARLY} x`);
  const stdin = (await exported("a")).replace("  a:", `  ${name}:`);
  const apply = (text: string) =>
    repository.nl(["apply", "-", "--dry-run", ...flags], { stdin: text });

  expect((await apply(stdin)).err).toContain("remove entrypoint and empty_on_exit");
  expect((await apply(stdin.replaceAll(/^ *(entrypoint|empty_on_exit):.*\n/gm, ""))).code).toBe(0);
});

test("a disabled user is told once that her lines have stopped", async () => {
  await synced(`#nl:a ${YEARLY} x`);

  await repository.nl(["user", "disable", "ci"], { user: "admin" });
  const reports = [(await crontab("sync -q")).err, (await crontab("sync -q")).err];
  await repository.nl(["user", "enable", "ci"], { user: "admin" });

  expect(reports).toEqual([expect.stringMatching(/^nl cannot run .*nl crontab release\n$/), ""]);
});

test("lines that cannot run are reported only once they have raised an alert", async () => {
  const stopped = ["a", "b", "foreign"].map((name) => ({ name, reason: `no node for ${name}` }));
  const schedules = [
    { definition: { name: "a" }, alerts: [{ kind: "missed" }] },
    { definition: { name: "b" }, alerts: [] },
    { definition: { name: "c" }, alerts: [{ kind: "missed" }] },
    { definition: { name: "foreign" }, alerts: [{ kind: "missed" }] },
  ];
  const client = {
    getLosses: async () => ok({ stopped }),
    listSchedules: async () => ok({ schedules }),
  } as unknown as Client;

  const reports = await stoppedLineReports(client, ["a", "b", "c"]);

  expect(reports).toEqual([expect.stringContaining("no node for a;")]);
});

test("while nl is down, sync is silent, and release still restores the crontab", async () => {
  adopt({ data: file("no-cluster") });

  expect(await synced("# caf\xe9", `#nl:a  ${YEARLY} x `, "#nl:is a comment")).toBe("");
  const released = await crontab("release -y");

  expect(readFileSync(file("table"), "latin1")).toBe(
    `# caf\xe9\n ${YEARLY} x \n#nl:is a comment\n`,
  );
  expect(released).toMatchObject({ code: 5, err: expect.stringContaining("cron runs your lines") });
});

test("release changes nothing without a confirmation", async () => {
  await synced(`#nl:a ${YEARLY} x`);

  expect((await crontab("release")).err).toContain("add --yes");

  expect(await names()).toBe("a\n");
  expect(readFileSync(file("table"), "utf8")).toStartWith("#nl:a");
});

test("the start script runs only a line that exists, with cron's limits and niceness", async () => {
  saveStartScript(adoptionDirectory(env), MEASUREMENT, env);
  await synced(`#nl:a ${YEARLY} x`, `#nl:a ${YEARLY} y`);
  const start = (name: string) => {
    const words = [join(adoptionDirectory(env), "start"), name, "sh", "-c", "cat; nice; ulimit -n"];
    const ran = Bun.spawnSync(["sh", ...words], { env, stdin: Buffer.from("input\n") });
    return [ran.exitCode, `${ran.stdout}`];
  };

  write(`#nl:a ${YEARLY} x`);

  expect(start("a")).toEqual([0, "input\n19\n200\n"]);
  expect(start("a-2")).toEqual([EXIT_SKIP, ""]);
  write(`#nl:a ${YEARLY} x`, `${YEARLY} x`);
  expect(start("a")).toEqual([EXIT_SKIP, ""]);
});

test("the start script follows the link to nl, and starts unchanged lines without nl", async () => {
  const directory = adoptionDirectory(env);
  symlinkSync(process.execPath, file("nl"));
  saveStartScript(directory, MEASUREMENT, env);
  await synced(`#nl:a ${YEARLY} x`, `#nl:b ${YEARLY} y`);
  const start = (name: string) =>
    Bun.spawnSync(["sh", join(directory, "start"), name, "true"], { env }).exitCode;

  rmSync(file("nl"));
  utimesSync(join(directory, "synced"), 0, 0);
  write(`#nl:a ${YEARLY} x`);

  expect([start("a"), start("b")]).toEqual([0, 127]);
});

test("a file replaces a line only by taking it over, and then outlasts the line", async () => {
  await synced(`#nl:a ${YEARLY} x`);
  const stdin = "schedules: {a: {cron: '@yearly', run: own}}";
  const add = ["schedule", "add", "a", "--replace", "--cron", "@yearly", "--", "own"];

  expect((await repository.nl(["apply", "-"], { stdin })).err).toContain("line of your crontab");
  expect((await repository.nl(add)).err).toContain("line of your crontab");
  expect(await exported("a")).not.toContain("own");

  await repository.nl(["apply", "-", "--project", "shop", "--take-over"], { stdin });
  await synced();
  expect(await exported("a")).toContain("own");
  await repository.nl(["schedule", "rm", "a"]);
});

test("release names the way out if another schedule needs a line", async () => {
  await synced(`#nl:a ${YEARLY} x`);
  await repository.nl(["apply", "-"], { stdin: "schedules: {next: {needs: a, run: y}}" });

  const { err } = await crontab("release -y");
  await repository.nl(["schedule", "rm", "next"]);

  expect(err).toContain("remove next first");
});
