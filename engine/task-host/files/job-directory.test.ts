import { afterAll, expect, test } from "bun:test";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { JobDirectory } from "./job-directory.ts";

const scratch = mkdtempSync(join(tmpdir(), "nl-remove-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** Root can remove anything. Without its capabilities it is an ordinary owner. */
const asOwner =
  process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] : [];

test("removes a directory that a build made read-only, even without root", async () => {
  const directory = join(scratch, "work");
  mkdirSync(join(directory, "module/deep"), { recursive: true });
  writeFileSync(join(directory, "module/deep/file"), "x");
  for (const path of ["module/deep", "module"]) chmodSync(join(directory, path), 0o500);
  const [plain, ours] = [`rm -r ${directory}`, join(import.meta.dir, "job-directory.ts")];
  const script = `await (await import("${ours}")).JobDirectory.remove("${directory}")`;

  const rejected = Bun.spawnSync([...asOwner, "sh", "-c", plain]);
  const removed = Bun.spawnSync([...asOwner, process.execPath, "-e", script]);

  expect(rejected.exitCode).not.toBe(0);
  expect([removed.exitCode, `${removed.stderr}`]).toEqual([0, ""]);
  expect(existsSync(directory)).toBe(false);
});

/** A job's directory with `a/one` and `a/two`, and one outside with the same names. */
function twins() {
  const root = mkdtempSync(join(scratch, "twins-"));
  const [job, outside] = [join(root, "job"), join(root, "outside")];
  for (const [directory, text] of [
    [join(job, "a"), "own"],
    [outside, "secret"],
  ] as const) {
    mkdirSync(directory, { recursive: true });
    for (const name of ["one", "two"]) writeFileSync(join(directory, name), text);
  }
  return { root, job, outside };
}

test("a directory that is replaced by a link during a walk is not followed", async () => {
  const { root, job, outside } = twins();
  using directory = JobDirectory.open(job);
  const taken: string[] = [];

  for await (const entry of directory.files()) {
    if (entry.kind === "directory") continue;
    if (taken.length === 0) {
      renameSync(join(job, "a"), join(job, "moved"));
      symlinkSync(outside, join(job, "a"));
    }
    const target = join(root, `taken-${taken.length}`);
    if (entry.kind === "file" && (await entry.moveTo(target)))
      taken.push(readFileSync(target, "utf8"));
  }

  expect(taken).toEqual(["own", "own"]);
  expect(readdirSync(outside).sort()).toEqual(["one", "two"]);
});

test("a file that is replaced by a link after it was found is not moved", async () => {
  const { root, job, outside } = twins();
  using directory = JobDirectory.open(job);
  const moved: boolean[] = [];

  for await (const entry of directory.files()) {
    if (entry.kind === "directory") continue;
    rmSync(join(job, `${entry.path}`));
    symlinkSync(join(outside, "one"), join(job, `${entry.path}`));
    if (entry.kind === "file") moved.push(await entry.moveTo(join(root, "taken")));
  }

  expect(moved).toEqual([false, false]);
});

test.each<[string, (path: string, other: string) => unknown, string | null]>([
  ["is unchanged", () => {}, "own"],
  ["has grown", (path) => writeFileSync(path, "own and more"), "own"],
  ["has shrunk", (path) => writeFileSync(path, "o"), null],
  ["has become a link", (path, other) => [rmSync(path), symlinkSync(other, path)], null],
  ["has become a pipe", (path) => [rmSync(path), Bun.spawnSync(["mkfifo", path])], null],
])("taking a file that %s since it was found", async (_, change, expected) => {
  const { job, outside } = twins();
  using directory = JobDirectory.open(join(job, "a"));
  const entry = await directory.find("one");
  change(join(job, "a/one"), join(outside, "one"));

  const taken = entry?.kind === "file" ? entry.take() : undefined;

  expect(taken && `${taken}`).toBe(expected);
  expect(existsSync(join(job, "a/one"))).toBe(expected === null);
});

test("removal follows no link, and copes with any depth and any name", async () => {
  const { job, outside } = twins();
  symlinkSync(outside, join(job, "link"));
  writeFileSync(Buffer.concat([Buffer.from(`${job}/`), Buffer.from([0xff])]), "");
  mkdirSync(join(job, "d/".repeat(700)), { recursive: true });

  await JobDirectory.remove(job);

  expect(existsSync(job)).toBe(false);
  expect(readdirSync(outside).sort()).toEqual(["one", "two"]);
});

test("a walk that reaches its limit reports the directories that it has not finished", async () => {
  using directory = JobDirectory.open(twins().job);

  const entries = await Array.fromAsync(directory.files(2));

  expect(
    entries.filter(({ kind }) => kind === "unreadable").map(({ path }) => `${path}`),
  ).toContain("a");
});
