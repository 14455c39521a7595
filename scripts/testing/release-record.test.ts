import { afterAll, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Part } from "./parts.ts";
import { openPending, publishResults } from "./pending-results.ts";
import { type History, RECORD_PATH, ReleaseRecord } from "./release-record.ts";
import type { PartResult } from "./run-part.ts";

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
function recordOf(result: typeof PASSED, changed: readonly string[] | null, part = SOAK) {
  const file = join(directory, crypto.randomUUID());
  const open = (versionAt: History["versionAt"] = () => "1.4.0"): ReleaseRecord => {
    const changedSince = (commit: string) => (commit === LAST ? [] : changed);
    const record = ReleaseRecord.open(file, { changedSince, versionAt });
    if (!record.ok) throw new Error(record.error);
    return record.value;
  };
  open().add(EARLIER, part, result);
  return { file, open };
}

test("results reach the committed file only once every part has passed", () => {
  const root = join(directory, "clone");
  const [other, committed] = [{ ...SOAK, name: "mutants" }, join(root, RECORD_PATH)];
  const earlier = readFileSync(recordOf(PASSED, []).file, "utf8");
  mkdirSync(dirname(committed), { recursive: true });
  writeFileSync(committed, earlier);
  const publishAfter = (part: Part, result: PartResult): boolean => {
    const record = openPending(root, { changedSince: () => [], versionAt: () => "1.4.0" });
    if (!record.ok) throw new Error(record.error);
    record.value.add(LAST, part, result);
    return publishResults(root, record.value, [SOAK, other]);
  };

  expect(publishAfter({ ...SOAK, name: "faults" }, PASSED)).toBe(false);
  expect(readFileSync(committed, "utf8")).toBe(earlier);
  expect(publishAfter(other, PASSED)).toBe(true);
  expect(readFileSync(committed, "utf8").match(/(?<="name":")\w+/g)).toHaveLength(3);
  expect(publishAfter(other, FAILED)).toBe(false);
});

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

    expect(standing).toEqual({ kind: "due", summary: `passed on aaaaaaaa, ${reason}`, part: SOAK });
  });

  test.each([
    ["1.4.0", "1.5.0", "but for 1.4.0"],
    [null, null, "which is not in this clone"],
  ])("of version %p does not count for %p", (earlier, current, reason) => {
    const record = recordOf(PASSED, []).open((commit) => (commit === null ? current : earlier));

    expect(record.standing(SOAK)).toEqual({
      kind: "due",
      summary: `passed on aaaaaaaa, ${reason}`,
      part: SOAK,
    });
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

  test("of a part that guards everything counts whatever the environment adds to its command", () => {
    const { guards: _, ...ofCi } = SOAK;
    const other: Part = { ...ofCi, kind: "script", words: ["scripts/soak.ts", "/data.json"] };

    expect(recordOf(PASSED, [], ofCi).open().standing(other).kind).toBe("passed");
  });

  test("is replaced by a later pass, with its time", () => {
    const { open } = recordOf(PASSED, []);

    open().add(LAST, SOAK, { ...PASSED, seconds: 9 });

    expect(open().standing(SOAK)).toMatchObject({ kind: "passed", result: { seconds: 9 } });
  });

  test("is replaced by a later failure, but keeps its time", () => {
    const { open } = recordOf(PASSED, []);

    open().add(LAST, SOAK, { ...FAILED, seconds: 1 });

    expect(open().standing(SOAK)).toMatchObject({ kind: "due", summary: "failed on bbbbbbbb" });
    expect(open().secondsOf(SOAK)).toBe(PASSED.seconds);
  });
});

describe("a part whose files have areas", () => {
  const NODES = {
    ...{ name: "nodes", tier: "release", summary: "", guards: [], kind: "files", isSerial: false },
    paths: () => ["a.test.ts", "b.test.ts", "c.test.ts"],
    areas: { "a.test.ts": ["engine/state/"], "b.test.ts": ["cmd/"] },
  } as const satisfies Part;
  const SOME: Part = { ...NODES, paths: () => ["a.test.ts"], isPartial: true };

  test("repeats only the files that have changed, or whose area has", () => {
    const standing = recordOf(PASSED, ["c.test.ts", "engine/state/d.ts"], NODES)
      .open()
      .standing(NODES);

    expect(standing.summary).toEndWith(
      "engine/state/d.ts has changed; only these files are due: a, c",
    );
    expect(standing).toMatchObject({ kind: "due", part: { isPartial: true } });
  });

  test("keeps its pass if the list of files changes", () => {
    const record = recordOf(PASSED, [], NODES).open();

    expect(record.standing({ ...NODES, paths: () => ["a.test.ts"] }).kind).toBe("passed");
  });

  test("has passed on the commit of those files, with the time and the tally of all", () => {
    const { open } = recordOf(PASSED, ["engine/state/d.ts"], NODES);

    open().add(LAST, SOME, { ...resultWith(1, 0), seconds: 1, skipped: ["c"] });

    expect(open().standing(NODES)).toMatchObject({
      summary: "passed on bbbbbbbb",
      result: { tally: PASSED.tally, seconds: PASSED.seconds, skipped: [...PASSED.skipped, "c"] },
    });
  });

  test("is due as a whole after one of those files has failed", () => {
    const { open } = recordOf(PASSED, ["engine/state/d.ts"], NODES);

    open().add(LAST, SOME, FAILED);

    expect(open().standing(NODES)).toEqual({
      kind: "due",
      summary: "failed on bbbbbbbb",
      part: NODES,
    });
  });

  test.each([
    [FAILED, "failed on aaaaaaaa"],
    [SKIPPED, "has no result"],
  ])("does not pass with some files if all of them never have", (earlier, summary) => {
    const { open } = recordOf(earlier, ["engine/state/d.ts"], NODES);

    open().add(LAST, SOME, PASSED);

    expect(open().standing(NODES).summary).toBe(summary);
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
  test.each(["engine/raft/b.ts", "engine/leader/b.ts", "tests/faults/launch.ts"])(
    "ends with a pass after %s has changed",
    (path) => {
      const { open } = recordOf(FAILED, [path]);

      open().add(LAST, SOAK, PASSED);

      expect(open().standing(SOAK).summary).toBe("passed on bbbbbbbb");
    },
  );

  test.each<[string, readonly string[] | null]>([
    ["without a change", []],
    ["after a change of documents", [RECORD_PATH, "cmd/help/read.md"]],
    ["after a change of other tests", ["cmd/jobs/run.test.ts", "tests/vm/guest.ts"]],
    ["if git does not know what changed", null],
  ])("blocks the release after a pass %s", (_, changed) => {
    const { open } = recordOf(FAILED, changed);

    open().add(LAST, SOAK, PASSED);

    expect(open().standing(SOAK)).toMatchObject({
      kind: "blocked",
      result: { tally: FAILED.tally },
    });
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

  expect(() => conflict.open()).toThrow(`${conflict.file}:2 is not a result`);
  expect(() => merged.open()).toThrow(`${merged.file}:2 is a second result of soak`);
});

describe("a run outside a release", () => {
  const kindAfter = (part: Part, result: PartResult): string => {
    const { open } = recordOf(PASSED, [], part);
    open().addFailure(LAST, part, result);
    return open().standing(part).summary;
  };

  test("ends the pass of a release part by failing", () => {
    expect(kindAfter(SOAK, FAILED)).toStartWith("failed");
  });

  test.each<[string, Part, PartResult]>([
    ["a pass", SOAK, PASSED],
    ["a missing tool", SOAK, { ...FAILED, lacksTools: true }],
  ])("records nothing for %s", (_, part, result) => {
    expect(kindAfter(part, result)).toBe("passed on aaaaaaaa");
  });
});
