import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { guardOf, matcherOf, testCodeOf } from "./guards.ts";
import { PARTS } from "./parts.ts";
import { ROOT, repositoryFiles } from "./repository.ts";

const RELEASE = PARTS.filter(({ tier }) => tier === "release");
const GUARDS = RELEASE.map((part) => ({ name: part.name, isGuarded: guardOf(part) }));

const repeatedBy = (path: string): readonly string[] =>
  GUARDS.filter(({ isGuarded }) => isGuarded(path)).map(({ name }) => name);

test("every release part names paths, and the parts of CI guard everything", () => {
  expect(PARTS.filter(({ guards }) => guards !== undefined)).toEqual(RELEASE);
});

test("every guarded path exists", () => {
  const files = repositoryFiles();
  const patterns = new Set(RELEASE.flatMap(({ guards = [] }) => guards));

  expect([...patterns].filter((pattern) => !files.some(matcherOf(pattern)))).toEqual([]);
});

test.each([
  ["cmd/help/carry.md", /cmd\/help\/?["\w]|\bMANUAL\b(?! =)/],
  ["README.md", /README\.md["`]/],
])("%s repeats exactly the parts whose tests read it", (path, reads) => {
  const readers = RELEASE.filter((part) =>
    [...testCodeOf(part)].some((file) => reads.test(withoutComments(file))),
  );

  expect(repeatedBy(path)).toEqual(readers.map(({ name }) => name));
  expect(readers.length).toBeGreaterThan(1);
});

test("a change in engine/raft repeats the fault seeds, the simulator and the soak", () => {
  expect(repeatedBy("engine/raft/progress.ts")).toEqual(
    expect.arrayContaining(["fault-seeds", "fault-upgrades", "simulator-long", "mutants", "soak"]),
  );
});

test.each(["engine/task-host/lease/lease-watch.ts", "engine/blobs/scrub.test.ts"])(
  "%s, which has or detects a mutant, repeats the mutants",
  (path) => expect(repeatedBy(path)).toContain("mutants"),
);

test("a new dependency repeats every part", () => {
  expect(repeatedBy("bun.lock")).toHaveLength(RELEASE.length);
});

test.each<[string, string, string[]]>([
  ["a command", "cmd/schedules/schedule-export.ts", ["long", "long-cluster", "integrations"]],
  ["a developer's document", "engine/raft/README.md", []],
  ["a test of the default tier", "cmd/dev-cluster/down.test.ts", []],
  ["a guest's test", "tests/vm/docker.test.ts", ["vm-docker"]],
  ["a script", "scripts/soak.ts", ["soak", "soak-small"]],
  [
    "test code that a part imports",
    "tests/cluster/harness/browser.ts",
    ["long-cluster", "integrations"],
  ],
])("%s repeats only the parts that guard it", (_, path, names) => {
  expect(repeatedBy(path)).toEqual(names);
});

function withoutComments(path: string): string {
  // The harness has the manual's path for all of its users.
  if (path.endsWith("manual-page.ts")) return "";
  return readFileSync(join(ROOT, path), "utf8").replace(/\/\*\*.*?\*\//gs, "");
}
