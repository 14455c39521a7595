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

test("a part that was skipped runs again", () => {
  expect(recordOf(SKIPPED, []).open().standing(SOAK).kind).toBe("due");
});

describe("a failure", () => {
  test.each([["cmd/jobs/run.ts"], ["cmd/help/read.md"]])(
    "ends with a pass after %s changed",
    (path) => {
      const { open } = recordOf(FAILED, [path]);

      expect(open().add(LAST, SOAK, PASSED).ok).toBe(true);
      expect(open().standing(SOAK).summary).toBe("passed on bbbbbbbb");
    },
  );

  test.each<[string, readonly string[] | null, typeof PASSED, string]>([
    ["a pass without a change", [], PASSED, "unreliable"],
    [
      "a pass after a change of documents",
      [RECORD_PATH, "cmd/help/other.md"],
      PASSED,
      "unreliable",
    ],
    ["a pass, if git does not know what changed", null, PASSED, "unreliable"],
    ["a run that was skipped", ["engine/raft/b.ts"], SKIPPED, "was skipped"],
  ])("outlives %s", (_, changed, result, reason) => {
    const { open } = recordOf(FAILED, changed);

    const added = open().add(LAST, SOAK, result);

    expect(added).toEqual({ ok: false, error: expect.stringContaining(reason) });
    expect(open().standing(SOAK)).toEqual({ kind: "due", summary: "failed on aaaaaaaa" });
  });
});

test("a line that is not a result, or a second result of a part, is rejected with its number", () => {
  const [conflict, merged] = [recordOf(FAILED, []), recordOf(FAILED, [])];

  appendFileSync(conflict.file, "=======\n");
  appendFileSync(merged.file, readFileSync(merged.file));

  expect(conflict.open).toThrow(`${RECORD_PATH}:2 is not a result`);
  expect(merged.open).toThrow(`${RECORD_PATH}:2 is a second result of soak`);
});
