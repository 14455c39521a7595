import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { closeSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MOVED_IN_MAX } from "../../model/files/file-report.ts";
import { withoutMarks } from "../../model/notes/private-names.ts";
import type { AttemptPeriod } from "../../platform/task-host.ts";
import { createInotify } from "../libc.ts";
import { type Copying, copyChanges } from "./copy-changes.ts";
import { listMatches } from "./sort-matches.ts";
import { closeInstance, openInstance } from "./write-watch.ts";

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-here-"));
  mkdirSync(join(root, "here"));
  sh("mkdir out src; for f in out/old src/a src/b; do echo 1 >$f; done; touch -d 2020-01-01 */*");
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

/** The clock of a file system advances in ticks of up to 10 ms. */
const TICK_MILLIS = 12;

function sh(script: string): void {
  expect(Bun.spawnSync(["sh", "-ec", script], { cwd: join(root, "here") }).exitCode).toBe(0);
  Bun.sleepSync(TICK_MILLIS);
}

const queueMax = Number(readFileSync("/proc/sys/fs/inotify/max_queued_events", "utf8"));
/** The kernel merges equal events that follow each other. */
const OVERFLOW = `for i in $(seq ${queueMax / 2 + 1}); do echo >>out/x; echo >>out/y; done; rm out/x out/y`;

type Rules = Partial<Copying> & { readonly isWatched?: boolean };

/** Runs one attempt, and returns the files that it passes on. */
async function attempt(script: string, { isWatched = true, ...rules }: Rules = {}) {
  const watch = isWatched ? createInotify() : null;
  const search = { here: join(root, "here"), patterns: ["out/*"], sealed: [], watch, ...rules };
  const before = await listMatches(search, () => undefined);
  Bun.sleepSync(TICK_MILLIS);
  sh(script);
  const target = mkdtempSync(join(root, "copy-"));
  const limits = { limitBytes: 2 ** 20, minFreeBytes: 0, onProgress: () => undefined };
  const gaps = await copyChanges({ reportsFiles: true, ...search, ...limits, before, target });
  if (watch !== null) closeSync(watch);
  const { trace = "", movedIn = [], groups = [], hadMatches } = gaps.report ?? {};
  const period: AttemptPeriod = { from: before.at, to: Date.now(), trace, movedIn };
  Bun.sleepSync(TICK_MILLIS);
  return {
    passed: [...new Bun.Glob("**").scanSync(target)].map((path) => path.slice(4)).sort(),
    groups: Object.fromEntries(groups.map(({ kind, names }) => [kind, names.join()])),
    notes: withoutMarks(gaps.notes.join("; ")),
    counts: gaps.tally.get("out/*"),
    hadMatches,
    isUntraced: gaps.leftOut.has("untraced"),
    period,
  };
}

test.each([
  ["cp -p src/a out/old", ["old"]],
  ["mv out/old x; mv x out/old", ["old"]],
  ["ln out/old x; rm out/old; ln x out/old", ["old"]],
  ["mv src/a out/", ["a"]],
  ["chmod -R go-r out; cp -al out snapshot", []],
  [": >>out/old; cat out/old", []],
  ["cat <>out/old; chmod -R go-r out", []],
  ["touch -d 2020-01-01 out/old", []],
])("after %s, the attempt has written %j", async (script, passed) => {
  expect(await attempt(script)).toMatchObject({ passed });
});

test("a file behind a named link is written if its target is rewritten in place", async () => {
  sh("ln -s ../src/b out/link");
  const patterns = ["out/link"];

  expect((await attempt("cp -p src/a src/b", { patterns })).passed).toEqual(["link"]);
  expect((await attempt("chmod 600 src/b", { patterns })).groups).toEqual({
    unchanged: "out/link",
  });
});

test("the report counts each origin, and the only note is on a link that was not followed", async () => {
  const { period } = await attempt("echo 12 >out/left; ln -s ../src out/link");

  const retry = await attempt("echo 123 >out/new", { earlierAttempts: [period], resumes: false });

  expect(retry).toMatchObject({
    notes: "artifacts: not followed, because no pattern names the link: out/link",
    hadMatches: true,
  });
  expect(retry.counts).toMatchObject({
    writtenCount: 1,
    writtenBytes: 4,
    leftoverCount: 2,
    leftoverBytes: 3,
    unchangedCount: 1,
    unchangedBytes: 2,
    linkCount: 1,
  });
});

test("an empty directory is no match at the start", async () => {
  sh("rm out/old");

  expect((await attempt("echo >out/a", { patterns: ["out"] })).hadMatches).toBe(false);
});

describe.each([
  "echo 1 >out/a",
  "mv src/a out/",
  "echo 1 >out/a; chmod -R go-r out",
  "mv src/a out/; chmod -R go-r out",
])("the leftover of %s", (script) => {
  test.each([
    [true, "failedRuns", "resumed"],
    [true, "ignoredRuns", "resumed"],
    [false, "earlierAttempts", "omitted"],
    [undefined, "earlierAttempts", "resumed"],
    [undefined, "failedRuns", "omitted"],
    [undefined, "ignoredRuns", "earlier"],
  ] as const)("with resumes: %p, from %s, is %s", async (resumes, work, kind) => {
    const { period } = await attempt(script);

    const { passed, groups, notes } = await attempt("echo >out/z", { resumes, [work]: [period] });

    expect(passed).toEqual(kind === "resumed" ? ["a", "z"] : ["z"]);
    expect(groups).toEqual({ [kind]: "out/a", unchanged: "out/old" });
    expect(notes.includes("out/a")).toBe(resumes === undefined);
  });
});

test.each(["echo 1 >out/a", "cp -p src/a out/", "mv src/a out/"])(
  "the leftover of %s remains one if its mode and links change between the attempts",
  async (script) => {
    const { period } = await attempt(script);
    sh("chmod -R go-r out; cp -al out snapshot");

    expect((await attempt("true", { failedRuns: [period], resumes: true })).passed).toEqual(["a"]);
  },
);

test("a file that another program has written since is no leftover", async () => {
  const { period } = await attempt("echo 1 >out/a; mv src/b out/");
  sh("echo 2 >>out/a; echo 2 >>out/b");

  expect((await attempt("true", { failedRuns: [period], resumes: true })).passed).toEqual([]);
});

test("a leftover that may only have had its mode changed is not passed on without resumes", async () => {
  const { period } = await attempt("echo >out/a; chmod -R go-r out");
  const lost = { from: period.from, to: period.to };

  const retry = await attempt("true", { earlierAttempts: [lost] });

  expect(retry.groups).toEqual({ resumed: "out/a", omitted: "out/old" });
});

test("no moved file is missed if an attempt moves in more than its report lists", async () => {
  sh(`cd src; seq ${MOVED_IN_MAX} | xargs touch`);
  const { period } = await attempt("mv src/* out; chmod -R go-r out");

  const retry = await attempt("true", { earlierAttempts: [period], resumes: true });

  expect(retry.passed).toEqual(readdirSync(join(root, "here/out")).sort());
});

test.each([
  [MOVED_IN_MAX - 2, false],
  [MOVED_IN_MAX - 1, true],
])("after a moved directory with 2 + %d files, the retry fails: %p", async (count, isUntraced) => {
  sh(`cd src; seq ${count} | xargs touch`);
  const { period } = await attempt("mv src out/");

  const retry = await attempt("true", { earlierAttempts: [period], resumes: true });

  expect(retry).toMatchObject({ isUntraced, passed: { length: MOVED_IN_MAX } });
});

test.each([
  ["cp -p src/a out/old", true],
  ["true", false],
])("if the watch overflows before %s, the attempt fails: %p", async (script, isUntraced) => {
  expect(await attempt(`${OVERFLOW}; ${script}`)).toMatchObject({ isUntraced });
});

test("attempts leave half of an account's 128 inotify instances to its other programs", () => {
  const instances = Array.from({ length: 65 }, openInstance).filter((one) => one !== null);
  for (const instance of instances) closeInstance(instance);
  const later = openInstance();
  if (later !== null) closeInstance(later);

  expect(instances.length).toBeLessThanOrEqual(64);
  expect(later).not.toBeNull();
});

describe("without a watch", () => {
  test.each([
    ["cp -p src/a out/old", {}],
    ["chmod -R go-r out", {}],
    ["chmod -R go-r out", { resumes: true }],
  ])("the file of %s is left out and named with %j, as in release 1.4.0", async (script, field) => {
    const result = await attempt(`${script}; echo >out/new`, { isWatched: false, ...field });

    expect(result).toMatchObject({
      passed: ["new"],
      isUntraced: false,
      notes: "artifacts: not kept, because size and modification time are unchanged: out/old",
    });
  });
});

test("without a watch, a retry passes on the files of its failed attempt, and no older one", async () => {
  const rules = { isWatched: false };
  const { period } = await attempt("echo >out/a; chmod -R go-r out", rules);

  for (const field of [{}, { resumes: true }]) {
    const retry = await attempt("true", { ...rules, ...field, earlierAttempts: [period] });
    expect(retry.groups).toEqual({ resumed: "out/a", unchanged: "out/old" });
  }
});

test("without a report, the notes have the words that feature level 11 reads", async () => {
  const { period } = await attempt("echo >out/a");

  const { notes } = await attempt("true", { earlierAttempts: [period], reportsFiles: false });

  expect(notes.split("; ").sort()).toEqual([
    "artifacts: kept from an earlier attempt: out/a",
    "artifacts: not kept, because older than the job: out/old",
  ]);
});
