import { afterAll, expect, spyOn, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { measured } from "./measure.ts";
import { ROOT, removeTemporaryPaths } from "./repository.ts";
import { type FileResults, runFiles } from "./run-files.ts";
import { skipList, skippedTitles, skipSummary } from "./skips.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-run-files-"));
afterAll(() => {
  rmSync(directory, { recursive: true });
  removeTemporaryPaths();
});

const MISSING = { tmux: "no tmux" };

/** Runs one file of tests with the real `bun test`. */
async function run(source: string): Promise<FileResults> {
  using _ = spyOn(console, "log").mockImplementation(() => {});
  const file = join(directory, "sample.test.ts");
  writeFileSync(file, `import { describe, expect, test } from "bun:test";\n${source}`);
  const paths = [relative(ROOT, file)];
  const settings = { tier: "default", program: null, limitMinutes: 5, isSerial: true } as const;
  return await runFiles({ ...settings, paths, missing: MISSING });
}

test("one line counts the skipped tests of a run, and the list names each", async () => {
  const { tally, cases } = await run(`
    test("passes", () => {});
    test("fails", () => expect(1).toBe(2));
    describe.skipIf(process.env.NL_TEST_MISSING === "tmux")("top", () => test("a < b", () => {}));`);

  const skipped = skippedTitles(cases);
  expect(tally).toEqual({ passed: 1, failed: 1, skipped: 1 });
  expect(cases.map(({ outcome }) => outcome)).toEqual(["passed", "failed", "skipped"]);
  expect(skipSummary(skipped)).toBe(
    "! 1 test cannot run on this machine; for the list, run: scripts/test skipped",
  );
  expect(skipList(skipped, MISSING)).toContain("sample.test.ts: top: a < b\n");
  expect(skipList(skipped, MISSING)).toContain("tmux: no tmux");
});

test.each([
  ["does not load", 'throw new Error("broken");'],
  ["has a focused test", 'test.only("a", () => {}); test("hidden", () => {});'],
  ["ends its process", 'test("a", () => process.exit(0));'],
])("a file that %s is a failure", async (_, source) => {
  expect((await run(source)).tally.failed).toBeGreaterThan(0);
});

test("the CPU time of a command includes a process that has detached from it", async () => {
  const burn = "while (process.cpuUsage().user < 300_000); console.log(process.pid);";
  const script =
    'pid=$("$0" -e "$1" &); while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done; exit 3';
  const { command, cpuSeconds } = measured(["sh", "-c", script, process.execPath, burn]);

  expect(await Bun.spawn([...command]).exited).toBe(3);
  expect(cpuSeconds()).toBeGreaterThanOrEqual(0.29);
});
