import { afterAll, beforeAll, expect, test } from "bun:test";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { Repository } from "./testing/repository.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
  await repository.call(async (client) => {
    value(await client.setSecret({ name: "hook", value: Buffer.from("x"), users: [] }));
  });
});

afterAll(() => repository.stop());

const prune = (files: Readonly<Record<string, string>>) =>
  repository.nl(["apply", "--prune", repository.write("d", { "p.yaml": "project: p", ...files })]);

const as = (user: "ci" | "ann", stdin: string, ...flags: readonly string[]) =>
  repository.nl(["apply", "--prune", "--project", "team", "-", ...flags], { user, stdin });

const BACKUP = "schedules: {backup: {cron: '@yearly', driver: auto, run: x}}";

test.each([
  ["db/a.yaml", "schedule backup", BACKUP],
  [".a.yaml", "schedule backup", BACKUP],
  ["a/b/c/d/a.YML", "template t", "project: p\n---\ntemplates: {t: {run: x}}"],
  ["db/a.json", "resource db", '{"resources": {"db": 1}}'],
])("a file that was moved to %s keeps its %s", async (path, subject, text) => {
  await prune({ "a.yaml": text });

  const { code, err } = await prune({ [path]: text });

  expect(err).toContain(`would remove ${subject}, which the skipped file d/${path} defines`);
  expect(code).not.toBe(0);
  expect((await prune({ "a.yaml": text })).err).toBe("nothing to change\n");
});

test.each([
  ["is invalid, but has the name", BACKUP.slice(0, -1), false],
  ["is another project's", `project: q\n${BACKUP}`, true],
  ["only needs it", "schedules: {other: {needs: backup, driver: auto, run: x}}", true],
])("a skipped file that %s", async (_, text, isRemoved) => {
  await prune({ "a.yaml": BACKUP });

  const { out } = await prune({ "sub/a.yaml": text });

  expect(/removed +schedule +backup/.test(out)).toBe(isRemoved);
});

test.each([
  "schedules: {user: {cron: '@yearly', defaults: {reserve: {db: 1}}, jobs: {a: {driver: auto, run: x}}}}",
  "templates: {user: {reserve: {db: 1}, run: x}}",
  "templates: {user: {jobs: {a: {reserve: [db=1], run: x}}}}",
])("keeps a resource that the files reserve: %s", async (text) => {
  await prune({ "a.yaml": text, "b.yaml": "resources: {db: 2}" });

  expect((await prune({ "a.yaml": text })).err).toContain("resource db, which user reserves");
});

const shared = (amount: number): string =>
  `resources: {pool: ${amount}}\ntemplates: {common: {run: echo ${amount}}}`;

test("a new value keeps the owner", async () => {
  await as("ci", shared(1));
  const changed = await as("ann", shared(2));
  await repository.nl(["resource", "set", "pool=3"], { user: "ann" });

  const byOther = await as("ann", "schedules: {}");
  const byOwner = await as("ci", "schedules: {}");

  expect([byOther.err, byOwner.err]).toEqual(["nothing to change\n", "2 changed\n"]);
  expect(changed.out).toContain("belongs to ci");
});

test("--take-over changes the owner of resources and templates, also without new values", async () => {
  await as("ci", shared(1));

  const taken = await as("ann", shared(1), "--take-over");

  expect(taken.out).toMatch(/changed +template +common +owner/);
  expect((await as("ci", "schedules: {}")).err).toBe("nothing to change\n");
  expect((await as("ann", "schedules: {}")).err).toBe("2 changed\n");
});

test.each([
  ["gets its own", "index: {cron: '@yearly', needs: etl, driver: auto, run: x}"],
  [
    "takes another's",
    "index: {needs: [b, etl], driver: auto, run: x}, b: {every: 99d, needs: etl, driver: auto, run: x}",
  ],
  ["is removed", ""],
])("a schedule can lose its times if the one that inherits them %s", async (_, others) => {
  const file = (text: string) => ({ "a.yaml": `schedules: {${text}}` });
  await prune(
    file("etl: {cron: '@yearly', driver: auto, run: x}, index: {needs: etl, driver: auto, run: x}"),
  );
  const edited = file(
    `etl: {webhook: {verify: bearer, secret: hook}, driver: auto, run: x}, ${others}`,
  );

  expect(await prune(edited)).toMatchObject({ code: 0 });
  expect((await prune(edited)).err).toBe("nothing to change\n");
});
