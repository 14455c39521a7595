import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { Repository } from "../../apply/testing/repository.ts";

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterAll(() => repository.stop());

const apply = (stdin: string) => repository.nl(["apply", "-f", "-"], { stdin });
const exported = async (name: string) => (await repository.nl(["schedule", "export", name])).out;

/** Each script is one session of the editor, with the file in `$1`. */
async function edit(name: string, scripts: readonly string[], inIsTerminal = false) {
  const files = Object.fromEntries(scripts.map((script, at) => [`${at}`, script]));
  const directory = repository.write("editor", {
    ...files,
    run: 'cd "$(dirname "$0")"; n=$(ls seen* 2>/dev/null | wc -l); cp "$1" seen$n; . ./$n',
  });
  const env = { EDITOR: `sh ${directory}/run`, PATH: process.env["PATH"], HOME: "/home/new" };
  const ran = await repository.nl(["schedule", "edit", name], { env, inIsTerminal });
  const [, path] = /(?:<|is saved in )(\S+)/.exec(ran.err) ?? [];
  const kept = path === undefined ? null : readFileSync(path, "utf8");
  if (path !== undefined) rmSync(dirname(path), { recursive: true });
  const seen = (session: number) => readFileSync(join(directory, `seen${session}`), "utf8");
  return { ...ran, kept, seen, directory };
}

const replace = (from: string, to: string) => `sed -i 's|${from}|${to}|' "$1"`;

test("applies only the edit, shows it, and says first that a project has the schedule", async () => {
  const job = "run: dump, here: /srv, machine: m, env: {HOME: /home/old}, retries: 2";
  await apply(`project: ops\nschedules: {dump: {cron: "30 2 1 1 *", ${job}}}`);
  const before = await exported("dump");

  const { code, out, err, seen } = await edit("dump", [
    `${replace("30 2", "15 3")}; ${replace("/home/old", "/home/new")}; echo "$1" >path`,
  ]);

  expect(code).toBe(0);
  expect(err).toStartWith("warning: schedule dump comes from a file of the project ops;");
  expect(seen(0)).toStartWith("# nl: schedule dump comes from a file of the project ops;");
  expect(out).toMatch(/^-.*30 2 1 1.*\n\+.*15 3 1 1/m);
  expect(out + err).not.toContain("shell");
  expect(await exported("dump")).toBe(before.replace("30 2", "15 3").replace("old", "new"));
  expect((await repository.nl(["schedule", "get", "dump"])).out).toContain("ops");
  expect(existsSync(readFileSync(join(repository.root, "editor/path"), "utf8").trim())).toBe(false);
});

test("on a terminal, an invalid edit opens again with its error and the right line", async () => {
  await apply(
    'project: crontab-ann-m\nschedules: {typo: {cron: "0 1 1 1 *", driver: auto, run: a}}',
  );

  const { code, err, seen } = await edit(
    "typo",
    [replace("0 1 1", "0 25 1"), replace('"0 25 1', '"0 5 1')],
    true,
  );

  const line = Number(/^# nl: ERROR: typo.yaml, line (\d+)/.exec(seen(1))?.[1]);
  expect(seen(1).split("\n")[line - 1]).toContain("0 25 1");
  expect([code, err]).toEqual([0, expect.stringContaining("comes from a crontab")]);
  expect(await exported("typo")).toContain("0 5 1 1 *");
});

test.each([
  ["is invalid", [replace("run: .*", "rnu: mine")], false, "rnu"],
  ["is saved again unchanged", [replace("run: .*", "rnu: mine"), "true"], true, "rnu"],
  ["renames it", [replace("  same:", "  mine:")], false, "only the schedule same"],
  ["has an editor that fails", [`${replace("run: .*", "run: mine")}; exit 3`], true, "with 3"],
])("an edit that %s changes nothing, and is kept", async (_, scripts, inIsTerminal, error) => {
  await apply('schedules: {same: {cron: "@yearly", driver: auto, run: a}}');
  const before = await exported("same");

  const { code, err, kept } = await edit("same", scripts, inIsTerminal);

  expect([code === 0, err, kept]).toEqual([
    false,
    expect.stringContaining(error),
    expect.stringContaining("mine"),
  ]);
  expect(await exported("same")).toBe(before);
});

test.each(["true", ': >"$1"'])("an unchanged or empty file cancels: %s", async (script) => {
  await apply('schedules: {same: {cron: "@yearly", driver: auto, run: a}}');

  expect(await edit("same", [script])).toMatchObject({ code: 0, err: "nothing was changed\n" });
});

test("does not overwrite a change that was made meanwhile", async () => {
  await apply('schedules: {raced: {cron: "@yearly", driver: auto, run: a}}');
  const gate = join(repository.root, "gate");
  Bun.spawnSync(["mkfifo", `${gate}-open`, `${gate}-close`]);
  const script = `echo >${gate}-open; cat ${gate}-close; ${replace("run: .*", "run: mine")}`;

  const editing = edit("raced", [script]);
  await Bun.spawn(["cat", `${gate}-open`]).exited;
  await apply('schedules: {raced: {cron: "@yearly", driver: auto, run: theirs}}');
  await Bun.spawn(["sh", "-c", `: >${gate}-close`]).exited;
  const { err, kept } = await editing;

  expect(err).toContain("was changed while you edited it");
  expect([kept, await exported("raced")]).toEqual([
    expect.stringContaining("mine"),
    expect.stringContaining("theirs"),
  ]);
});

const SHARED = 'team: data, run: dump, here: /srv, machine: m, cron: "30 2 1 1 *", timezone: UTC';

/** The owner is an administrator with a `here` job, as under `nl up`. The user ci is a member. */
async function share(name: string, others = ""): Promise<void> {
  const user = "admin";
  await repository.nl(["team", "set", "data", "--members", "ci,viewer"], { user });
  const stdin = `schedules: {${name}: {${SHARED}, env: {KEY: private}}, ${others}}`;
  expect(await repository.nl(["apply", "-f", "-"], { user, stdin })).toMatchObject({ code: 0 });
}

test("a team's member is offered only the times, and changes them for the owner", async () => {
  await share("sales");
  const before = await exported("sales");

  const { code, out, err, seen } = await edit("sales", [
    `${replace("30 2", "15 3")}; ${replace("UTC", "Asia/Tokyo")}; echo 'except: [2099-01-01]' >>"$1"`,
  ]);

  expect([code, err]).toEqual([0, expect.stringContaining("only cron, every, at, timezone and")]);
  expect(seen(0)).toMatch(/^(# nl:.*\n){3}cron: "?30 2 1 1 \*"?\ntimezone: "UTC"\n$/);
  expect(out).toMatch(/^-.*30 2 1 1.*\n\+.*15 3 1 1/m);
  expect(Bun.YAML.parse(await exported("sales"))).toMatchObject({
    schedules: { sales: { cron: "15 3 1 1 *", timezone: "Asia/Tokyo", except: ["2099-01-01"] } },
  });
  const changes = await repository.nl(["schedule", "changes", "sales"], { user: "admin" });
  expect(changes.out).toMatch(/\bci\b/);
  await repository.nl(["schedule", "undo", "sales"], { user: "admin" });
  expect(await exported("sales")).toBe(before);
});

test("a member changes nothing else, by an edit, an apply or an undo", async () => {
  await share("fixed");
  await edit("fixed", [replace("30 2", "15 3")]);
  const before = await exported("fixed");

  const edited = await edit("fixed", [`${replace("15 3", "0 4")}; echo 'run: mine' >>"$1"`]);
  const applied = await apply(before.replace("15 3", "0 4"));
  const undone = await repository.nl(["schedule", "undo", "fixed"]);
  const listed = await repository.nl(["schedule", "changes", "fixed"]);

  expect(edited.err).toContain("fixed.yaml, line 6: run: only admin can change this");
  expect(applied.err).toContain("nl schedule edit fixed");
  for (const { code } of [edited, applied, undone, listed]) expect(code).not.toBe(0);
  expect(await exported("fixed")).toBe(before);
});

test.each([
  ["is no member", "ann", "", "belongs to another user"],
  ["is a viewer", "viewer", "", "role"],
  [
    "would also move a schedule that is not shared",
    "ci",
    "heir: {needs: [closed], driver: auto, run: a}",
    "schedule heir takes its times from closed",
  ],
] as const)("no editor opens for a user who %s", async (_, user, others, error) => {
  await share("closed", others);
  const env = { EDITOR: "exit 3 #" };

  const { code, err } = await repository.nl(["schedule", "edit", "closed"], { user, env });

  expect([code === 0, err]).toEqual([false, expect.stringContaining(error)]);
});
