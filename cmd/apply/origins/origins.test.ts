import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { value } from "../../../engine/api/testing/live-cluster.ts";
import { Repository } from "../testing/repository.ts";
import { remoteName } from "./remote-names.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterEach(async () => {
  for (const name of await names()) await repository.nl(["schedule", "rm", name]);
});

afterAll(() => repository.stop());

type Files = Readonly<Record<string, string>>;

const defining = (name: string, run = "x"): string =>
  `schedules: {${name}: {cron: '@yearly', driver: auto, run: ${run}}}`;

const remote = (url: string): Files => ({ ".git/config": `[remote "origin"]\n\turl = ${url}\n` });

/** Replaces the directory in which `path` begins, and applies that path. */
function apply(path: string, files: Files, ...flags: readonly string[]) {
  repository.write(path.replace(/\/.*/, ""), files);
  return repository.nl(["apply", join(repository.root, path), ...flags]);
}

const piped = (stdin: string, ...flags: readonly string[]) =>
  repository.nl(["apply", "-", ...flags], { stdin });

const names = async (): Promise<string[]> =>
  (await repository.nl(["schedule", "ls", "-q"])).out.split("\n").filter(Boolean);

const sourceOf = async (name: string, user: "ci" | "viewer" = "ci") =>
  (await repository.nl(["schedule", "get", name], { user })).out.match(/^source:? +(.*)/m)?.[1];

const SHOP = { "nl.yaml": defining("backup") };

describe("a schedule that its files no longer define", () => {
  const project = { "p.yaml": "project: p" };
  const inProject = (name: string): Files => ({ "a.yaml": `project: p\n${defining(name)}` });

  test.each<readonly [string, string, Files, string, Files]>([
    [
      "is renamed",
      "d/a.yaml",
      { "a.yaml": defining("old") },
      "d/a.yaml",
      { "a.yaml": defining("new") },
    ],
    [
      "was the last",
      "d/a.yaml",
      { "a.yaml": defining("old") },
      "d/a.yaml",
      { "a.yaml": "schedules: {}" },
    ],
    ["loses its file", "d", { "a.yaml": defining("old") }, "d", { "b.yaml": defining("new") }],
    [
      "is commented out",
      "d",
      { "a.yaml": defining("old") },
      "d",
      { "a.yaml": "# off", "b.yaml": "resources: {}" },
    ],
    [
      "is renamed in a copy of its project",
      "d/a.yaml",
      inProject("old"),
      "e/a.yaml",
      inProject("new"),
    ],
    [
      "is renamed, and gets a project",
      "d",
      { "a.yaml": defining("old") },
      "d",
      { ...project, "a.yaml": defining("new") },
    ],
    [
      "is renamed in another checkout",
      "d/a.yaml",
      { ...remote("git@example.com:shop.git"), "a.yaml": defining("old") },
      "e/a.yaml",
      { ...remote("https://ci:secret@example.com/shop"), "a.yaml": defining("new") },
    ],
    [
      "is renamed with its file",
      "d/a.yaml",
      { "a.yaml": `${defining("old")}\n---\n${defining("other")}` },
      "d/b.yaml",
      { "b.yaml": `${defining("new")}\n---\n${defining("other", "y")}` },
    ],
  ])("needs an answer if it %s", async (_, path, files, laterPath, later) => {
    await apply(path, files);
    const before = await names();

    for (const flag of ["--yes", "--dry-run"]) {
      const { code, err } = await apply(laterPath, later, flag);
      expect(err).toContain("these files no longer define schedule old");
      expect(code).not.toBe(0);
    }

    expect(await names()).toEqual(before);
    expect(await apply(laterPath, later, "--prune")).toMatchObject({ code: 0 });
    expect(await names()).not.toContain("old");
  });

  test("stays with --no-prune, and can still be pruned later", async () => {
    await apply("d", { "a.yaml": defining("old") });

    await apply("d", { "a.yaml": defining("new") }, "--no-prune");
    expect(await names()).toEqual(["new", "old"]);

    await apply("d", { "a.yaml": defining("new") }, "--prune");
    expect(await names()).toEqual(["new"]);
  });

  test("needs no answer if another file defines it", async () => {
    const files = { "a.yaml": defining("a"), "b.yaml": defining("b"), "sub/c.yaml": defining("c") };

    for (const path of ["d/sub/c.yaml", "d/a.yaml", "d/b.yaml", "d"])
      expect(await apply(path, files)).toMatchObject({ code: 0 });
    const swapped = { "a.yaml": defining("b", "y"), "b.yaml": defining("a", "y") };

    expect(await apply("d", swapped)).toMatchObject({ code: 0 });
    expect(await sourceOf("a")).toBe("d/b.yaml");
  });
});

test("--prune without a project removes nothing if it finds what the files never defined", async () => {
  await apply("shop", SHOP);
  await apply("d", { "a.yaml": defining("old") });
  await piped(`${defining("loose")}\nresources: {db: 1}`);

  const { code, err } = await apply("d", { "a.yaml": defining("new") }, "--prune");

  expect(err).toContain("whether to remove schedule backup, schedule loose, resource db,");
  expect(code).not.toBe(0);
  expect(await names()).toEqual(["backup", "loose", "old"]);
  await apply("d", { "a.yaml": defining("new") }, "--prune", "--project", "p");
  expect(await names()).toEqual(["backup", "loose", "new"]);
  await repository.nl(["resource", "rm", "db"]);
});

describe("the schedule of another source", () => {
  const crm = { "nl.yaml": defining("backup", "y") };

  test.each([
    ["directory", {}, {}],
    ["repository", remote("git@example.com:shop"), remote("git@example.com:crm")],
    ["repository without a remote", { ".git/config": "" }, { ".git/config": "" }],
  ])("in another %s is replaced only with --take-over", async (_, first, second) => {
    await apply("shop", { ...SHOP, ...first });

    const { code, err } = await apply("crm", { ...crm, ...second }, "--yes");

    expect(err).toMatch(/schedule backup: is already defined by \S*shop\/nl.yaml/);
    expect(code).not.toBe(0);
    await apply("crm", { ...crm, ...second }, "--take-over");
    expect(await sourceOf("backup")).toEndWith("crm/nl.yaml");
  });

  test("is replaced from standard input only with --take-over, and then has no source", async () => {
    await apply("shop", SHOP);

    expect(await piped(SHOP["nl.yaml"])).toMatchObject({ code: 0 });
    expect((await piped(crm["nl.yaml"])).err).toContain("already defined by shop/nl.yaml");
    await piped(crm["nl.yaml"], "--take-over");

    expect(await sourceOf("backup")).toBeUndefined();
  });

  test("is changed within one project, and from a worktree", async () => {
    const worktree = { ".git": `gitdir: ${repository.root}/shop/.git/worktrees/w` };
    await apply("shop", { ...SHOP, ".git/worktrees/w/commondir": "../.." }, "--project", "p");

    expect((await apply("w", { ...crm, ...worktree })).err).toContain("1 changed");
    expect((await apply("crm", SHOP, "--project", "p")).err).toContain("1 changed");
  });

  test("stays with its file when the repository gets a remote", async () => {
    await apply("shop", SHOP);

    await apply("shop", { ...crm, ...remote("https://ci:secret@example.com/shop.git") });

    expect(await sourceOf("backup")).toBe("example.com/shop/nl.yaml");
  });

  test("is adopted if it is equal, which is no change", async () => {
    await piped(defining("backup", "y"));
    await apply("shop", SHOP);

    expect(await apply("crm", SHOP, "--dry-run", "--exit-code")).toMatchObject({ code: 0 });
    expect(await sourceOf("backup")).toBe("shop/nl.yaml");
    expect((await apply("crm", SHOP)).err).toContain("nothing to change");
    expect(await sourceOf("backup")).toBe("crm/nl.yaml");
    expect(await repository.nl(["schedule", "undo", "backup"])).toMatchObject({ code: 0 });
  });
});

describe("a schedule with here", () => {
  const running = (here: string): string =>
    `schedules: {backup: {cron: '@yearly', here: ${here}, run: cd}}`;
  const files = { "nl.yaml": running("."), "sub/x": "" };
  const clone = { ...files, ...remote("git@example.com:shop") };
  const applyClone = () => apply("shop/nl.yaml", clone);

  test.each<readonly [string, Files, string, Files]>([
    ["clone", clone, "other/nl.yaml", clone],
    ["clone that renames the file", clone, "other/b.yaml", { ...clone, "b.yaml": running(".") }],
    ["copy of its project", files, "other/nl.yaml", files],
  ])("moves to another %s only with --take-over", async (_, first, path, second) => {
    await apply("shop/nl.yaml", first, "--project", "p");

    const { code, err } = await apply(path, second, "--project", "p", "--yes");

    expect(err).toContain("schedule backup: would move from shop to other");
    expect(code).not.toBe(0);
    expect((await apply(path, second, "--project", "p", "--take-over")).err).toContain("1 changed");
  });

  test("moves to the caller's machine only with --take-over", async () => {
    await apply("shop/nl.yaml", { "nl.yaml": running("., machine: desk") });

    const { err } = await apply("shop/nl.yaml", files);

    expect(err).toContain("would move from desk:shop to ");
  });

  test("moves if its file says so", async () => {
    await applyClone();
    const other = repository.write("other", clone);

    for (const here of ["sub", ".", other, `${other}, machine: desk`]) {
      const { err } = await apply("shop/nl.yaml", { ...clone, "nl.yaml": running(here) });
      expect(err).toContain("1 changed");
    }
  });

  test("follows a checkout that has been moved, or that a link leads to", async () => {
    await applyClone();
    renameSync(join(repository.root, "shop"), repository.write("other", {}));
    symlinkSync("other", join(repository.root, "current"));

    for (const directory of ["other", "current"]) {
      const { err } = await repository.nl(["apply", join(repository.root, directory, "nl.yaml")]);
      expect(err).toContain("1 changed");
    }
  });
});

test("the source outlasts a replacement and a removal, and an undo returns it", async () => {
  await apply("shop", SHOP);
  await repository.nl("schedule add backup --every 99d --driver auto --replace -- z".split(" "));
  await repository.nl(["schedule", "rm", "backup"]);
  await repository.nl(["schedule", "undo", "backup"]);
  expect(await sourceOf("backup")).toBe("shop/nl.yaml");

  await apply("crm", SHOP, "--take-over");
  await repository.nl(["schedule", "undo", "backup"]);

  expect(await sourceOf("backup")).toBe("shop/nl.yaml");
});

test("only those who may read a definition see its source", async () => {
  await apply("shop", SHOP);

  expect(await sourceOf("backup", "viewer")).toBeUndefined();
  await repository.call(async (client) => {
    expect(JSON.stringify(value(await client.listSchedules()))).not.toContain("nl.yaml");
  }, "viewer");
});

test.each([
  ["git@example.com:Acme/shop.git", "example.com/acme/shop"],
  ["ssh://git@example.com:2222/acme/shop.git/", "example.com/acme/shop"],
  ["https://ci:p@s/s?w#d@example.com/acme/shop", "example.com/acme/shop"],
  ["https://example.com/acme/shop.git?token=secret", "example.com/acme/shop"],
  ["file:///srv/shop.git", "/srv/shop"],
  ["../shop/.git", "/srv/shop"],
  ["ext::connect --password secret", null],
])("the remote %s is known as %p", (url, name) => {
  expect(remoteName(url, "/srv/clone")).toBe(name);
});
