import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TEST_MILLIS } from "../../tests/support/test-settings.ts";
import { type CheckOptions, checkConditions } from "./check-conditions.ts";

const FILES = {
  "rules.ts": `export const mayEdit = (isOwner, isLocked) => isOwner && !isLocked;
export const isUnused = (a) => a < 1;
export const ignored = (a) => (a ? 1 : 2);
export const crash = (a) => { if (a) process.kill(process.pid, "SIGKILL"); };
export const exit = (a) => { if (a) process.exit(0); };
export const spin = (a) => { while (a > 0); };`,
  "rules.test.ts": `import { expect, test } from "bun:test";
import * as rules from "./rules.ts";
test("rules", () => {
  expect([rules.mayEdit(true, false), rules.mayEdit(false, false)]).toEqual([true, false]);
  for (const name of ["ignored", "crash", "exit", "spin"]) rules[name](0);
});`,
  "broken.ts": "export const isOne = (a) => a === 1;",
  "broken.test.ts": `import { expect, test } from "bun:test";
import { isOne } from "./broken.ts";
test("broken", () => expect(isOne(2)).toBe(true));`,
  "lock.ts": `import { rmSync, writeFileSync } from "node:fs";
export const isPositive = (a) => a > 0;
export const lock = (keeps) => { writeFileSync("lock", "", { flag: "wx" }); if (!keeps) rmSync("lock"); };`,
  "lock.test.ts": `import { expect, test } from "bun:test";
import { isPositive, lock } from "./lock.ts";
test("lock", () => { expect(isPositive(1)).toBe(true); lock(false); });`,
  "empty.ts": "export const ONE = 1;",
  "invalid.ts": "export const = ;",
};

const root = mkdtempSync(join(tmpdir(), "nl-conditions-"));
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, name), text);
afterAll(() => rmSync(root, { recursive: true }));

async function check(target: string, options: Partial<CheckOptions> = {}): Promise<string> {
  const usual = { root, targets: [target], tests: [], jobs: 1, startMillis: TEST_MILLIS };
  const report = await checkConditions({
    ...usual,
    onStart: () => {},
    onProgress: () => {},
    ...options,
  });
  return report.ok ? report.value.lines.join("\n") : `error: ${report.error}`;
}

test("lists the survivors with their cause, and counts no crash as a kill", async () => {
  expect(await check("rules.ts:1-5")).toBe(`rules.ts:1: !isLocked
    dropped from &&: survived, no test makes it false
rules.ts:2: a < 1
    always true: survived, not covered by any test
rules.ts:2: a < 1
    always false: survived, not covered by any test
rules.ts:2: a < 1
    < inverted to >=: survived, not covered by any test
rules.ts:3: a
    always true: survived, the tests pass
rules.ts:3: a
    always false: survived, no test makes it true
rules.ts:4: a
    always true: survived without a verdict, Bun crashed in rules.test.ts
rules.ts:4: a
    always false: survived, no test makes it true
rules.ts:5: a
    always true: survived without a verdict, Bun crashed in rules.test.ts
rules.ts:5: a
    always false: survived, no test makes it true
Not mutated: code that a test runs in another process, such as the nl of tests/cluster.
12 mutants: 2 killed, 0 timed out, 10 survived; test files run: 1`);
});

test("detects an endless loop by the time limit", async () => {
  expect(await check("rules.ts:6", { startMillis: 100 })).toContain(
    "0 killed, 1 timed out, 0 survived",
  );
});

test("fails if a mutant has left state that makes a test fail without it", async () => {
  expect(await check("lock.ts")).toStartWith("error: after the mutants have run, lock.test.ts");
});

test("rejects a target without a condition, also next to others", async () => {
  const report = await check("", { targets: ["rules.ts", "empty.ts"] });

  expect(report).toBe("error: there is no condition in empty.ts");
});

test.each([
  ["broken.ts", [], "broken.test.ts fails without a mutant"],
  ["missing.ts", [], "missing.ts is neither a TypeScript source file nor"],
  ["rules.test.ts", [], "rules.test.ts is neither a TypeScript source file nor"],
  ["empty.ts", [], "there is no condition in empty.ts"],
  ["invalid.ts", [], "invalid.ts has a syntax error"],
  ["rules.ts:5-1", [], "the lines of rules.ts:5-1 must be in ascending order"],
  [".:1", [], ". is a directory"],
  ["rules.ts", ["empty.ts"], "--tests empty.ts names no test file"],
])("rejects %s with the tests %j", async (target, tests, sentence) => {
  expect(await check(target, { tests })).toStartWith(`error: ${sentence}`);
});
