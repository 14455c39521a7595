import { afterAll, describe, expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { CORE } from "./guarded-paths.ts";
import { matcherOf } from "./guards.ts";
import { PARTS, type Part } from "./parts.ts";
import { type RecordedTime, readRecordedTimes } from "./recorded-times.ts";
import { RECORD_PATH, ReleaseRecord } from "./release-record.ts";
import { partLine, remainingOf, totalLines } from "./release-time.ts";
import { ROOT, repositoryFiles } from "./repository.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-release-time-"));
afterAll(() => rmSync(directory, { recursive: true }));

const COMMIT = "a".repeat(40);
const LATE_FIX_MINUTES_MAX = 60;

/** Each has a path that repeats a test file without a recorded time, so a whole part is counted. */
const OVER_THE_LIMIT = ["cmd/cluster", "cmd/help", "engine/api/cluster", "engine/offline"];

function open(file: string, changed: readonly string[] = []): ReleaseRecord {
  const record = ReleaseRecord.open(file, {
    changedSince: () => changed,
    versionAt: () => "1.0.0",
  });
  if (!record.ok) throw new Error(record.error);
  return record.value;
}

/** The file of a record in which each part with a time has passed. */
function passesOf(parts: readonly Part[], secondsOf: (part: Part) => number | null): string {
  const file = join(directory, crypto.randomUUID());
  const record = open(file);
  for (const part of parts) {
    const [seconds, tally] = [secondsOf(part), { passed: 1, failed: 0, skipped: 0 }];
    if (seconds !== null)
      record.add(COMMIT, part, { name: part.name, tally, seconds, skipped: [] });
  }
  return file;
}

const real = open(join(ROOT, RECORD_PATH));

// The hosted workflow deletes the record.
describe.skipIf(!existsSync(join(ROOT, RECORD_PATH)))("with the real times", () => {
  const parts = PARTS.map((part): Part => {
    if (part.kind !== "files") return part;
    const paths = part.paths();
    return { ...part, paths: () => paths };
  });
  const [file, times] = [passesOf(parts, (part) => real.secondsOf(part)), readRecordedTimes()];
  const remainingAfter = (changed: readonly string[]) => {
    const record = open(file, changed);
    return parts.map((part) => remainingOf(part, record, times));
  };
  const minutesAfter = (changed: readonly string[]): number =>
    Number.parseInt(totalLines(remainingAfter(changed)).at(-1) ?? "", 10);

  const isCore = (path: string): boolean => CORE.some((pattern) => matcherOf(pattern)(path));
  const sources = repositoryFiles().filter(
    (path) =>
      /^(cmd|engine|proto|tui)\//.test(path) && !/\.test\.|\/testing\//.test(path) && !isCore(path),
  );

  test("a fix in engine/state leaves at most an hour until the release", () => {
    const changed = sources.filter((path) => path.startsWith("engine/state/"));

    expect(minutesAfter(["engine/state/apply.ts"])).toBeLessThanOrEqual(LATE_FIX_MINUTES_MAX);
    expect(minutesAfter(changed)).toBeLessThanOrEqual(LATE_FIX_MINUTES_MAX);
  });

  test("so does a fix in any other directory, except Raft, storage, snapshots and the launcher", () => {
    const over = [...Map.groupBy(sources, dirname)]
      .filter(([name]) => !OVER_THE_LIMIT.includes(name))
      .map(([name, changed]) => ({ name, minutes: minutesAfter(changed) }))
      .filter(({ minutes }) => minutes > LATE_FIX_MINUTES_MAX);

    expect(over).toEqual([]);
  });

  test("a change in engine/raft repeats the fault seeds", () => {
    const due = remainingAfter(["engine/raft/progress.ts"]).filter(({ seconds }) => seconds !== 0);

    expect(due.map(({ part }) => part.name)).toContain("fault-seeds");
  });
});

describe("the list of parts", () => {
  const LONG_FORM = "tests/cluster/incremental-load.test.ts";
  const FILES = ["a", "b", "c", "d", "e", LONG_FORM];
  const SOAK: Part = {
    name: "soak",
    tier: "release",
    summary: "A soak",
    guards: ["raft"],
    kind: "script",
    words: ["soak.ts"],
  };
  const NODES: Part = {
    name: "nodes",
    tier: "release",
    summary: "Nodes",
    guards: [],
    kind: "files",
    paths: () => FILES,
    isSerial: false,
    areas: {},
  };
  const row = (name: string, tier: string, minutes: number): RecordedTime => ({
    name,
    tier,
    cpuSeconds: 0,
    elapsedSeconds: minutes * 60,
  });
  const TIMES = [
    ...[row("a", "ci", 1), row("a", "release", 2), row("b", "ci", 3), row("c", "default", 4)],
    ...[row("d", "release", 4.5), row(LONG_FORM, "ci", 1)],
  ];
  const file = passesOf([SOAK, NODES], (part) => (part === SOAK ? 3001 : 1800));
  const listAfter = (changed: readonly string[], parts = [SOAK, NODES]) => {
    const remaining = parts.map((part) => remainingOf(part, open(file, changed), TIMES));
    return [...remaining.map(partLine), ...totalLines(remaining)];
  };

  test("has the minutes and the cause of each due part, and the totals", () => {
    expect(listAfter(["raft"])).toEqual([
      "soak               release  due     51 min  A soak; passed on aaaaaaaa, but raft has changed",
      "nodes              release  passed          Nodes; passed on aaaaaaaa",
      "81 recorded minutes for a new version",
      "51 recorded minutes until the release",
    ]);
  });

  test.each([
    [["a"], 2],
    [["a", "b", "c"], 4],
    [["c", "d", "b", "a"], 5],
  ])("counts the longest forms of the due files %p in three lanes", (changed, minutes) => {
    expect(listAfter(changed).at(-1)).toBe(`${minutes} recorded minutes until the release`);
  });

  test.each(["e", LONG_FORM])("counts the whole part for %s, whose time is unknown", (path) => {
    const lines = listAfter(["a", path]);

    expect(lines[2]).toEndWith(`scripts/test measure ${path}`);
    expect(lines.at(-1)).toBe("30 recorded minutes until the release");
  });

  test("counts the recorded time of a part whose files are all due", () => {
    expect(listAfter(["bun.lock"], [NODES])).toEqual([
      "nodes              release  due     30 min  Nodes; passed on aaaaaaaa, but bun.lock has changed",
      "30 recorded minutes for a new version",
      "30 recorded minutes until the release",
    ]);
  });

  test("names a part without a recorded time", () => {
    expect(listAfter([], [{ ...SOAK, name: "year" }])).toEqual([
      "year               release  due      ? min  A soak; has no result",
      "0 recorded minutes for a new version, and no time is recorded for year",
      "0 recorded minutes until the release, and no time is recorded for year",
    ]);
  });

  test("counts a part that is blocked", () => {
    const record = open(passesOf([SOAK], () => 600));
    for (const failed of [1, 0]) {
      record.add(COMMIT, SOAK, {
        name: "soak",
        tally: { passed: 1, failed, skipped: 0 },
        seconds: 1,
        skipped: [],
      });
    }

    expect(partLine(remainingOf(SOAK, record, []))).toContain("blocked 10 min");
  });
});
