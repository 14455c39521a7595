import { expect, test } from "bun:test";
import { readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ERROR_CODES } from "../../engine/model/error-code.ts";
import { EXIT_SKIP } from "../../engine/model/jobs/spec-kinds.ts";
import { runInProcess } from "../cli/testing/run-in-process.ts";
import { adoptionDirectory } from "./adoption.ts";
import { planMove } from "./plan-move.ts";
import { withPrefix } from "./prefix.ts";
import { saveStartScript } from "./start-script.ts";
import {
  adopt,
  checked,
  crontab,
  env,
  exported,
  file,
  names,
  repository,
  setUpAdoptedCrontab,
  synced,
  write,
  YEARLY,
} from "./testing/adopted-crontab.ts";
import { MEASUREMENT } from "./testing/fake-cron.ts";

const UNKNOWN = { measurement: MEASUREMENT, lines: {}, foreign: new Set<string>() };

setUpAdoptedCrontab();

const flags = (): readonly string[] =>
  Object.entries(repository.connection()).map(([flag, value]) => `--${flag}=${value}`);
const notes = async (laterMillis = 0): Promise<string> =>
  (await runInProcess(["status", ...flags()], "", { env, now: () => Date.now() + laterMillis }))
    .err;

test("a removal is mailed once, and stays in nl status until it is dismissed", async () => {
  const report = expect.stringContaining("nl has removed the schedule a,");
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  expect([await synced(`${YEARLY} x`), await synced(), await notes()]).toEqual([
    report,
    "",
    report,
  ]);

  expect(await notes(8 * 24 * 3_600_000)).not.toEqual(report);
  await crontab("sync");
  expect(await notes()).not.toEqual(report);
});

test("a sync by hand names a removal, and succeeds", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  write();

  const err = expect.stringContaining("nl has removed the schedule a,");
  expect([await crontab("sync"), await notes()]).toMatchObject([{ code: 0, err }, err]);
});

test("a sync that has stopped raises an alarm, which the next one removes in silence", async () => {
  const [line, other] = [`${YEARLY} NL_LINE=a exit; x`, `# ${YEARLY} NL_LINE=b exit; y`];
  await synced(line, other.slice(2));
  await synced(line, other);
  expect([await checked("a"), await checked("b", 180_000)]).toEqual([0, EXIT_SKIP]);
  expect(await names()).toBe("a\nb\n");

  expect(await checked("a", 180_000)).toBe(0);

  expect(await names()).toMatch(/^a\nb\ncrontab-sync-stopped-\w+\n$/);
  expect(await notes(180_000)).toContain("cron no longer runs nl crontab sync");
  expect([await synced(line, other), await names()]).toEqual(["", "a\nb\n"]);
});

test("an outage of nl does not count as a sync that has stopped", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);
  for (const name of ["synced", "attempted"]) utimesSync(join(adoptionDirectory(env), name), 0, 0);
  expect(await notes()).toContain("no longer runs");

  adopt({ data: file("no-cluster") });
  await crontab("sync -q");

  expect(await notes()).not.toContain("no longer runs");
});

test("a line of 1.6.0 gets its alert with its new prefix, beside those that were set in nl", async () => {
  await synced(`#nl:a ${YEARLY} x`);
  const own = (await exported("a")).replace("once: true", "$&\n    alert: {no_success_for: 26h}");
  await repository.nl(["apply", "-"], { stdin: own });
  expect(await exported("a")).not.toContain("failing");

  write(`${YEARLY} NL_LINE=a exit; x`);
  expect(await checked("a", 180_000)).toBe(0);
  await crontab("sync");

  expect(await exported("a")).toMatch(/no_success_for.*failing: true/s);
});

test.each([
  [["SHELL=/bin/csh", `${YEARLY} NL_LINE=a exit; x`], "its SHELL is /bin/csh"],
  [[`${YEARLY} nice NL_LINE=a exit; x`], "not at the start"],
])("nl does not run %j, which cron may run", async (lines, cause) => {
  saveStartScript(adoptionDirectory(env), MEASUREMENT, env);
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  write(...lines);

  const words = ["sh", join(adoptionDirectory(env), "start"), "a", "true"];
  expect(Bun.spawnSync(words, { env }).exitCode).toBe(EXIT_SKIP);
  expect(await synced(...lines)).toMatch(new RegExp(`so it does not run: .*${cause}`));
  expect([...planMove(lines, UNKNOWN).returning.keys()]).toEqual(["a"]);
});

test("an edit keeps the pause, the fields and the variables that were set in nl", async () => {
  await synced("A=1", "B=1", `${YEARLY} NL_LINE=a exit; old`);
  const own = (await exported("a"))
    .replace("once: true", "retries: 2\n    paused: true")
    .replace("env:", "env:\n      OWN: kept");
  await repository.nl(["apply", "-"], { stdin: own });

  expect(await synced("A=2", "5 4 1 1 * NL_LINE=a exit; new")).toBe("");

  const definition = await exported("a");
  for (const text of ["count: 2", "paused: true", "kept", 'A: "2"', "5 4 1 1 *", "new"])
    expect(definition).toContain(text);
  expect(definition).not.toMatch(/once|B:|\bold\b/);
});

test("a schedule that a restore has set back gets its line again, and keeps its retries", async () => {
  await synced("DELETED=1", `${YEARLY} NL_LINE=a exit; old%input`);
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

  expect(await synced("5 4 1 1 * NL_LINE=a exit; new")).toBe("");

  const definition = await exported("a");
  for (const text of ["count: 2", "5 4 1 1 *", "new"]) expect(definition).toContain(text);
  expect(definition).not.toMatch(/once|DELETED|input|\bold\b/);
});

test("adopt names the schedules that it would remove", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; y`);
  write(`${YEARLY} other`, `# ${YEARLY} NL_LINE=b exit; y`);

  const { err } = await crontab(`adopt ${flags().join(" ")}`);

  expect(err).toContain("will be removed:\n  a\nerror");
});

test("a copy gets its own schedule, and each keeps it when the other is deleted", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; first`, `${YEARLY} for-cron`);
  await synced(
    `${YEARLY} NL_LINE=a exit; copy`,
    `${YEARLY} NL_LINE=a exit; first`,
    `${YEARLY} for-cron`,
  );
  expect(await names()).toBe("a\na-2\n");

  write(`${YEARLY} NL_LINE=a exit; copy`);

  expect([await checked("a"), await checked("a-2")]).toEqual([EXIT_SKIP, 0]);
  await crontab("sync");
  expect(await names()).toBe("a-2\n");
  expect(await exported("a-2")).toContain("copy");
});

test.each([
  ["61 3 1 1 * old", "cron"],
  ["@reboot old", "@reboot"],
  ["0 3 * * sat-sun old", 'read "sat-sun" unlike nl'],
  [`${YEARLY} caf\xe9`, "not UTF-8"],
  [`${YEARLY} old\r`, "carriage return"],
])("%j is reported once, and its former version continues", async (line, cause) => {
  await synced(`${YEARLY} NL_LINE=a exit; old`, `${YEARLY} NL_LINE=b exit; other`);
  const before = [await exported("a"), await exported("b")];

  expect(await synced(withPrefix("a", line), `${YEARLY} NL_LINE=b exit; other`)).toContain(cause);

  expect(await crontab("sync -q")).toMatchObject({ code: 0, err: "" });
  expect([await exported("a"), await exported("b")]).toEqual(before);
  expect(await checked("a", 600_000)).toBe(0);
});

test("nl status names a line that is not applied, also on a machine without mail", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  await synced("61 3 1 1 * NL_LINE=a exit; x");
  expect(await notes()).toContain("! nl cannot apply the line a of your crontab");

  write(`${YEARLY} NL_LINE=a exit; x`);
  await crontab("sync");
  expect(await notes()).not.toContain("crontab");
});

test.each([
  [[]],
  [[`${YEARLY} x`]],
  [[`# ${YEARLY} NL_LINE=a exit; x`]],
  [[`#nl:a # ${YEARLY} x`]],
])("a time is skipped once the crontab is %j", async (lines) => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  write(...lines);

  expect(await checked("a")).toBe(EXIT_SKIP);
});

test.each([`# ${YEARLY} NL_LINE=a exit; x`, `#${YEARLY} NL_LINE=a exit; x`, `# #nl:a ${YEARLY} x`])(
  "%j keeps its schedule and its pause, until it is deleted",
  async (commented) => {
    await synced(`${YEARLY} NL_LINE=a exit; x`);
    await repository.nl(["schedule", "pause", "a"]);

    expect(await synced(commented)).toBe("");
    expect(await checked("a")).toBe(EXIT_SKIP);
    expect(await synced(`${YEARLY} NL_LINE=a exit; x`)).toBe("");

    expect(await exported("a")).toContain("paused: true");
    await synced(commented);
    await synced();
    expect(await names()).toBe("");
  },
);

test("a schedule that stops with a line that is commented out is reported once", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);
  await repository.nl(["apply", "-"], {
    stdin: "schedules: {report: {needs: [a], driver: auto, run: own}}",
  });

  const reports = [await synced(`# ${YEARLY} NL_LINE=a exit; x`), (await crontab("sync -q")).err];
  await repository.nl(["schedule", "rm", "report"]);

  expect(reports).toEqual([expect.stringContaining("the schedule report does not run"), ""]);
});

test("an edited copy keeps its schedule while the original is commented out", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; first`, `${YEARLY} NL_LINE=a exit; copy`);
  await synced(`#${YEARLY} NL_LINE=a exit; first`, `${YEARLY} NL_LINE=a exit; copy`);

  await synced(`#${YEARLY} NL_LINE=a exit; first`, `${YEARLY} NL_LINE=a exit; edited`);

  expect(await names()).toBe("a\na-2\n");
  expect(await exported("a-2")).toContain("edited");
});

test("a copy does not get the schedule and the pause of a line that is commented out", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=a-2 exit; y`);

  await synced(
    `${YEARLY} NL_LINE=a exit; x`,
    `${YEARLY} NL_LINE=a exit; copy`,
    `# ${YEARLY} NL_LINE=a-2 exit; y`,
  );

  expect(await names()).toBe("a\na-2\na-3\n");
  expect(await exported("a-3")).toContain("copy");
});

test("a line that is adopted twice keeps both schedules when a third is added", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; x`, `${YEARLY} x`);

  expect(await names()).toBe("a\nb\n");
});

test("a line that an installer adds again runs only in cron, also after release", async () => {
  const others = [`${YEARLY} NL_LINE=b exit; y`, "A=1", `${YEARLY} y`];
  await synced(`${YEARLY} NL_LINE=a exit; x`, ...others);

  write(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} x`, ...others, `# ${YEARLY} NL_LINE=c exit; z`);

  expect([await checked("a"), await checked("b")]).toEqual([EXIT_SKIP, 0]);
  await crontab("sync");
  expect(await names()).toBe("b\n");
  await crontab("release -y");
  expect(readFileSync(file("table"), "utf8")).toBe(
    `${YEARLY} x\n${YEARLY} y\nA=1\n${YEARLY} y\n# ${YEARLY} z\n`,
  );
});

test.each([
  ["an installer adds the line again", [`${YEARLY} NL_LINE=a exit; x`]],
  ["its twin loses its prefix", [`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; x`]],
])("a line with a prefix that stops because %s is reported once", async (_, adopted) => {
  await synced(...adopted);

  const reports = [
    await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} x`),
    (await crontab("sync -q")).err,
  ];

  expect(reports).toEqual([expect.stringContaining("nl does not run the line a"), ""]);
  write(`${YEARLY} x`);
  expect(await crontab("sync")).toMatchObject({ code: 0 });
});

test("a line that an installer adds again below MAILTO runs only in cron", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`, "MAILTO=ann");

  write(`${YEARLY} NL_LINE=a exit; x`, "MAILTO=ann", `${YEARLY} x`);

  expect(await checked("a")).toBe(EXIT_SKIP);
  expect((await crontab("sync -q")).err).toContain("nl does not run the line a");
});

test.each([
  ["below another variable", "A=1"],
  ["after it was adopted twice", `${YEARLY} NL_LINE=b exit; x`],
])("a line that is added again %s runs on both sides, and is reported once", async (_, between) => {
  const adopted = [`${YEARLY} NL_LINE=a exit; x`, between];
  await synced(...adopted);

  const reports = [await synced(...adopted, `${YEARLY} x`), (await crontab("sync -q")).err];

  expect(reports).toEqual([expect.stringContaining("both nl and cron run the line a"), ""]);
  expect(await checked("a")).toBe(0);
});

test("a line that is edited to start in the next minute starts then, unless it is paused", async () => {
  await synced(`${YEARLY} NL_LINE=edited exit; x`, `${YEARLY} NL_LINE=paused exit; y`);
  await repository.nl(["schedule", "pause", "paused"]);
  write(
    `${YEARLY} NL_LINE=edited exit; x`,
    `${YEARLY} NL_LINE=paused exit; y`,
    "* * * * * NL_LINE=due exit; z",
  );
  await crontab("sync");

  const due = [
    "* * * * * NL_LINE=edited exit; x",
    "* * * * * NL_LINE=paused exit; y",
    "*/1 * * * * NL_LINE=due exit; z",
  ];
  expect(await synced(...due)).toBe("");

  const hasBackfill = async (name: string): Promise<boolean> =>
    (await repository.nl(["schedule", "backfill", name])).out !== "";
  const started = await Promise.all(["edited", "paused", "due"].map(hasBackfill));
  expect(started).toEqual([true, false, false]);
});

test("the former version of an edited line starts for two minutes, and other lines always", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; y`);

  write(`${YEARLY} NL_LINE=a exit; x`, "A=1", `${YEARLY} NL_LINE=b exit; y`);

  expect(await checked("b")).toBe(0);
  expect([await checked("a", 180_000), await checked("b", 180_000)]).toEqual([
    0,
    ERROR_CODES.wrong_state.exit,
  ]);
});

test("a crontab that cannot be read is reported once, and keeps its lines", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  writeFileSync(file("denied"), "");

  expect((await crontab("sync -q")).err).toContain("cannot read your crontab: not allowed");
  expect((await crontab("sync -q")).err).toBe("");
  expect([await names(), await checked("a")]).toEqual(["a\n", 0]);
});

test("a removed schedule returns, and that of another project is never replaced", async () => {
  await repository.nl(["apply", "-"], {
    stdin: "schedules: {b: {cron: '@yearly', driver: auto, run: own}}",
  });
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; y`);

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
  await synced(`${YEARLY} NL_LINE=a exit; x`);
  const stdin = (await exported("a")).replace("  a:", `  ${name}:`);
  const apply = (text: string) =>
    repository.nl(["apply", "-", "--dry-run", ...flags], { stdin: text });

  expect((await apply(stdin)).err).toContain("remove entrypoint and empty_on_exit");
  expect((await apply(stdin.replaceAll(/^ *(entrypoint|empty_on_exit):.*\n/gm, ""))).code).toBe(0);
});

test("a disabled user is told once that her lines have stopped", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  await repository.nl(["user", "disable", "ci"], { user: "admin" });
  const reports = [(await crontab("sync -q")).err, (await crontab("sync -q")).err];
  await repository.nl(["user", "enable", "ci"], { user: "admin" });

  expect(reports).toEqual([expect.stringMatching(/^nl cannot run .*nl crontab release\n$/), ""]);
});

test("while nl is down, sync is silent, and release still restores the crontab", async () => {
  adopt({ data: file("no-cluster") });

  const old = [`#nl:a  ${YEARLY} x `, `# #nl:b ${YEARLY} y`, "#nl:is a comment"];
  expect(await synced("# caf\xe9", ...old, withPrefix("c", " @daily\t z "))).toBe("");
  const released = await crontab("release -y");

  expect(readFileSync(file("table"), "latin1")).toBe(
    `# caf\xe9\n ${YEARLY} x \n# ${YEARLY} y\n#nl:is a comment\n @daily\t z \n`,
  );
  expect(released).toMatchObject({ code: 5, err: expect.stringContaining("cron runs your lines") });
});

test("release changes nothing without a confirmation", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);

  expect((await crontab("release")).err).toContain("add --yes");

  expect(await names()).toBe("a\n");
  expect(readFileSync(file("table"), "utf8")).toContain("NL_LINE=a");
});

test("the start script runs only a line that exists, with cron's limits and niceness", async () => {
  saveStartScript(adoptionDirectory(env), MEASUREMENT, env);
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=a exit; y`);
  const start = (name: string) => {
    const words = [join(adoptionDirectory(env), "start"), name, "sh", "-c", "cat; nice; ulimit -n"];
    const ran = Bun.spawnSync(["sh", ...words], { env, stdin: Buffer.from("input\n") });
    return [ran.exitCode, `${ran.stdout}`];
  };

  write(`${YEARLY} NL_LINE=a exit; x`);

  expect(start("a")).toEqual([0, "input\n19\n200\n"]);
  expect(start("a-2")).toEqual([EXIT_SKIP, ""]);
  write(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} x`);
  expect(start("a")).toEqual([EXIT_SKIP, ""]);
});

test("the start script follows the link to nl, and starts unchanged lines without nl", async () => {
  const directory = adoptionDirectory(env);
  symlinkSync(process.execPath, file("nl"));
  saveStartScript(directory, MEASUREMENT, env);
  await synced(`${YEARLY} NL_LINE=a exit; x`, `${YEARLY} NL_LINE=b exit; y`);
  const start = (name: string) =>
    Bun.spawnSync(["sh", join(directory, "start"), name, "true"], { env }).exitCode;

  rmSync(file("nl"));
  utimesSync(join(directory, "synced"), 0, 0);
  write(`${YEARLY} NL_LINE=a exit; x`);

  expect([start("a"), start("b")]).toEqual([0, 127]);
});

test("a file replaces a line only by taking it over, and then outlasts the line", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);
  const stdin = "schedules: {a: {cron: '@yearly', driver: auto, run: own}}";
  const add = "schedule add a --replace --cron @yearly --driver auto -- own".split(" ");

  expect((await repository.nl(["apply", "-"], { stdin })).err).toContain("line of your crontab");
  expect((await repository.nl(add)).err).toContain("line of your crontab");
  expect(await exported("a")).not.toContain("own");

  await repository.nl(["apply", "-", "--project", "shop", "--take-over"], { stdin });
  await synced();
  expect(await exported("a")).toContain("own");
  await repository.nl(["schedule", "rm", "a"]);
});

test("release names the way out if another schedule needs a line", async () => {
  await synced(`${YEARLY} NL_LINE=a exit; x`);
  await repository.nl(["apply", "-"], {
    stdin: "schedules: {next: {needs: a, driver: auto, run: y}}",
  });

  const { err } = await crontab("release -y");
  await repository.nl(["schedule", "rm", "next"]);

  expect(err).toContain("remove next first");
});
