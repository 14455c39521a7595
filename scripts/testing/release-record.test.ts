import { afterAll, describe, expect, test } from "bun:test";
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Part } from "./parts.ts";
import { RECORD_PATH, ReleaseRecord } from "./release-record.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-record-"));
afterAll(() => rmSync(directory, { recursive: true }));

const [EARLIER, LAST] = ["a".repeat(40), "b".repeat(40)];
const SOAK: Part = {
  ...{ name: "soak", tier: "release", summary: "", guards: ["engine/raft/", "cmd/help/read.md"] },
  ...{ kind: "script", words: ["scripts/soak.ts"] },
};

const resultWith = (passed: number, failed: number, skipped = 0) => ({
  name: "soak",
  tally: { passed, failed, skipped },
  seconds: 3,
  skipped: ["a.test.ts: b"],
});
const [PASSED, FAILED, SKIPPED] = [resultWith(5, 0), resultWith(5, 1), resultWith(0, 0, 1)];

/** A record with one result of an earlier commit. Each call of `open` reads its file again. */
function recordOf(result: typeof PASSED, changed: readonly string[] | null) {
  const file = join(directory, crypto.randomUUID());
  const tryOpen = () => ReleaseRecord.open(file, (commit) => (commit === LAST ? [] : changed));
  const open = (): ReleaseRecord => {
    const record = tryOpen();
    if (!record.ok) throw new Error(record.error);
    return record.value;
  };
  open().add(EARLIER, SOAK, result);
  return { file, open };
}

describe("a pass", () => {
  test("counts while no guarded path changes, and only for its part", () => {
    const record = recordOf(PASSED, ["cmd/jobs/run.ts", "cmd/help/other.md"]).open();

    expect(record.standing(SOAK)).toMatchObject({ summary: "passed on aaaaaaaa", result: PASSED });
    expect(record.standing({ ...SOAK, name: "mutants" }).kind).toBe("due");
  });

  test.each([
    ["a guarded path changed", ["a.ts", "engine/raft/b.ts"], "but engine/raft/b.ts has changed"],
    ["git does not know its commit", null, "which is not in this clone"],
  ])("is out of date if %s", (_, changed, reason) => {
    const standing = recordOf(PASSED, changed).open().standing(SOAK);

    expect(standing).toEqual({ kind: "due", summary: `passed on aaaaaaaa, ${reason}` });
  });

  test("is out of date if the part's command changed", () => {
    const longer: Part = { ...SOAK, kind: "script", words: ["scripts/soak.ts", "--minutes=9"] };

    expect(recordOf(PASSED, []).open().standing(longer).kind).toBe("due");
  });

  test("of a part that guards everything outlives only the commit of the record", () => {
    const { guards: _, ...ofCi } = SOAK;
    const kindAfter = (path: string) => recordOf(PASSED, [path]).open().standing(ofCi).kind;

    expect([RECORD_PATH, "notes.md"].map(kindAfter)).toEqual(["passed", "due"]);
  });

  test("is replaced by a later failure", () => {
    const { open } = recordOf(PASSED, []);

    open().add(LAST, SOAK, FAILED);

    expect(open().standing(SOAK)).toEqual({ kind: "due", summary: "failed on bbbbbbbb" });
  });
});

test.each([
  ["a pass", PASSED, "passed on aaaaaaaa"],
  ["a failure", FAILED, "failed on aaaaaaaa"],
  ["nothing", SKIPPED, "has no result"],
])("a run that was skipped leaves %s as it is", (_, earlier, summary) => {
  const { open } = recordOf(earlier, []);

  open().add(LAST, SOAK, SKIPPED);

  expect(open().standing(SOAK).summary).toBe(summary);
});

describe("a failure", () => {
  test("ends with a pass after guarded code has changed", () => {
    const { open } = recordOf(FAILED, ["engine/raft/b.ts"]);

    open().add(LAST, SOAK, PASSED);

    expect(open().standing(SOAK).summary).toBe("passed on bbbbbbbb");
  });

  test.each<[string, readonly string[] | null]>([
    ["without a change", []],
    ["after a change of documents", [RECORD_PATH, "cmd/help/read.md"]],
    ["after a change that the part does not guard", ["cmd/jobs/run.ts"]],
    ["if git does not know what changed", null],
  ])("blocks the release after a pass %s", (_, changed) => {
    const { open } = recordOf(FAILED, changed);

    open().add(LAST, SOAK, PASSED);

    expect(open().standing(SOAK)).toMatchObject({ kind: "blocked", result: FAILED });
  });

  test("that was unreliable is not ended by a later change", () => {
    const changed: string[] = [];
    const { open } = recordOf(FAILED, changed);
    open().add(LAST, SOAK, PASSED);

    changed.push("engine/raft/b.ts");

    expect(open().standing(SOAK).kind).toBe("blocked");
  });
});

test("a line that is not a result, or a second result of a part, is rejected with its number", () => {
  const [conflict, merged] = [recordOf(FAILED, []), recordOf(FAILED, [])];

  appendFileSync(conflict.file, "=======\n");
  appendFileSync(merged.file, readFileSync(merged.file));

  expect(conflict.open).toThrow(`${RECORD_PATH}:2 is not a result`);
  expect(merged.open).toThrow(`${RECORD_PATH}:2 is a second result of soak`);
});
