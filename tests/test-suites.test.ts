import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { getPriority, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Background } from "../scripts/background.ts";
import { createClassifier } from "../scripts/test-kinds.ts";
import { QUICK_SUITES, SUITES } from "../scripts/test-suites.ts";

const root = mkdtempSync(join(tmpdir(), "nl-kinds-"));
afterAll(() => rmSync(root, { recursive: true }));

function write(path: string, source: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), source);
}

write("engine/node/server.ts", "export const start = () => setTimeout(start, 1);");
write("harness.ts", 'export { start } from "./engine/node/server.ts";');

test.each([
  ["imports a node through a harness", 'import { start } from "./harness.ts"; start();', "cluster"],
  ["imports only a type from it", 'import type { start } from "./harness.ts";', "pure"],
  ["can load timers on demand", 'await import("./harness.ts");', "timed"],
  ["starts a process", 'import "node:child_process";', "timed"],
  ["has a timeout of its own", 'test("a", () => {\n}, 60_000);', "timed"],
  ["has that timeout on its own line", 'test(\n  "a",\n  () => {\n  },\n  60_000,\n);', "timed"],
  ["computes for long", 'test("a", () => {\n}, CPU_BOUND_MILLIS);', "pure"],
] as const)("classifies a test file that %s", (_, source, kind) => {
  write("a.test.ts", source);

  expect(createClassifier(root)("a.test.ts")).toBe(kind);
});

test("no file is in two suites of the default run", () => {
  const paths = SUITES.flatMap(({ paths, isOptional }) => (isOptional ? [] : paths));

  expect(new Set(paths).size).toBe(paths.length);
});

test("the quick suites have unit tests, and no test that starts a cluster", () => {
  const paths = SUITES.flatMap(({ name, paths }) => (QUICK_SUITES.includes(name) ? paths : []));

  expect(paths).toContain("engine/raft/election.test.ts");
  expect(paths).not.toContain("engine/api/pipeline/live.test.ts");
});

test("background work has the lowest priority until it is promoted", async () => {
  const background = new Background(true);
  const niceness = async (): Promise<number> =>
    Number(
      await background.run(["nice"], { stdout: "pipe", stderr: "pipe" }, ({ stdout }) =>
        stdout.text(),
      ),
    );

  const before = await niceness();
  background.promote();

  expect([before, await niceness()]).toEqual([19, getPriority()]);
});
