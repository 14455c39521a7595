import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterAll(() => repository.stop());

const add = (name: string, words: readonly string[], cron = "0 2 * * *") =>
  repository.nl(["schedule", "add", name, "--cron", cron, "--timezone=UTC", "--here", ...words]);
const names = async () => (await repository.nl(["schedule", "ls", "-o", "name"])).out.split("\n");

test("rejects one of nl's variables in an argument that no shell reads", async () => {
  const words = ["--", "load", "--date=$NL_SCHEDULED_DATE"];

  const rejected = await add("literal", words);
  const before = await names();
  const accepted = await add("literal", ["--accept", "unexpanded-text", ...words]);
  const inShell = await add("in-shell", ["--", "sh", "-c", "load $NL_SCHEDULED_DATE"]);

  expect(rejected.err).toMatch(/\$NL_SCHEDULED_DATE stays text.*--shell/);
  expect(before).not.toContain("literal");
  expect([rejected.code, accepted.code, inShell.code]).toEqual([2, 0, 0]);
});

test.each(["backups/$(date +%F).db", "s3://backups/$(date -d yesterday +%F)"])(
  "rejects %s, which would name the same file in every run",
  async (target) => {
    const { code, err } = await add("dated", ["--", "copy", "app.db", target]);

    expect(code).toBe(2);
    expect(err).toMatch(/\+%F\) stays text.*--shell/);
  },
);

test("--shell stores the command as a script, like run in a file", async () => {
  const script = "load $NL_SCHEDULED_DATE | gzip >out";

  await add("script", ["--shell", "--", script]);

  const { out } = await repository.nl(["schedule", "export", "script"]);
  expect(Bun.YAML.parse(out)).toMatchObject({ schedules: { script: { run: script } } });
});

test.each([
  ["* 2 * * *", true],
  ["0 2 * * *", false],
  ["* 9-17 * * *", false],
  ["* * * * *", false],
])("warns that %p runs every minute of one hour: %p", async (cron, warns) => {
  const { code, err } = await add("hour", ["--replace", "--", "true"], cron);

  expect([code, err.includes("'0 2 * * *'")]).toEqual([0, warns]);
});

test("schedule rm takes several names, and removes none if one is unknown", async () => {
  for (const name of ["one", "two"]) await add(name, ["--", "true"]);

  const mistyped = await repository.nl(["schedule", "rm", "one", "tow"]);
  const before = await names();
  const removed = await repository.nl(["schedule", "rm", "one", "two", "one"]);

  expect([mistyped.code === 0, removed.code]).toEqual([false, 0]);
  expect(before).toEqual(expect.arrayContaining(["one", "two"]));
  expect((await names()).filter((name) => ["one", "two"].includes(name))).toEqual([]);
});

test("an edit's row separates the fields, and says which steps are added and removed", async () => {
  await add("backup", ["--", "true"]);
  const stdin = `schedules: {backup: {cron: "0 2 * * *", keep: 5, jobs: {a: {run: a}, b: {run: b}}}}`;

  const { out } = await repository.nl(["apply", "--dry-run", "-f", "-"], { stdin });

  expect(out).toContain("keep, jobs.backup (removed), jobs.a (added), jobs.b (added);");
});
