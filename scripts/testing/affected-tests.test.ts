import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { affectedTests } from "./affected-tests.ts";

const FILES = {
  "engine/a.ts": "export const a = 1;",
  "engine/a.test.ts": 'import { a } from "./a.ts"; use(a);',
  "engine/b.ts": 'import { a } from "./a.ts"; export const b = a;',
  "engine/b.test.ts": 'const { b } = await import("./b.ts"); use(b);',
  "engine/c.ts": 'import { d } from "./deleted.ts"; start("worker.ts", d); // See guide.md.',
  "engine/c.test.ts": 'import "./c.ts"; list("../tests/golden/frames");',
  "engine/worker.ts": 'import "./for-worker.ts";',
  "engine/for-worker.ts": "",
  "engine/unused.ts": "export const broken = (;",
  "tests/manual/pages.test.ts": 'read("guide.md");',
  "tests/rules.test.ts": "",
};
const RULES = "tests/rules.test.ts";
const ALL = Object.keys(FILES).filter((path) => path.includes(".test.") && path !== RULES);

const root = mkdtempSync(join(tmpdir(), "nl-affected-"));
for (const [path, source] of Object.entries(FILES)) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), source);
}
afterAll(() => rmSync(root, { recursive: true }));

test.each<[string, string, string[]]>([
  ["a module", "engine/a.ts", ["engine/a.test.ts", "engine/b.test.ts"]],
  ["a module that is loaded on demand", "engine/b.ts", ["engine/b.test.ts"]],
  ["a test", "engine/a.test.ts", ["engine/a.test.ts"]],
  ["a deleted module", "engine/deleted.ts", ["engine/c.test.ts"]],
  ["a module that is started by name", "engine/worker.ts", ["engine/c.test.ts"]],
  ["what such a module imports", "engine/for-worker.ts", ["engine/c.test.ts"]],
  ["a module that nothing uses", "engine/unused.ts", []],
  ["a document", "cmd/guide.md", ["tests/manual/pages.test.ts"]],
  ["a file in a directory that is listed", "tests/golden/frames/one.txt", ["engine/c.test.ts"]],
  ["a file of unknown use", "engine/table.dat", ALL],
  ["a stray file in the root", "notes.txt", []],
  ["the dependencies", "bun.lock", ALL],
])("a change to %s selects the tests that depend on it", (_, path, tests) => {
  expect(affectedTests(root, [path])).toEqual([...tests, RULES]);
});
