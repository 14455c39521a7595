import { afterAll, describe, expect, test } from "bun:test";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { err, ok } from "../../engine/lib/result.ts";
import { isMissing } from "../../tests/support/requirements.ts";
import { TEST_MILLIS } from "../../tests/support/test-settings.ts";
import { checkConditions } from "./check-conditions.ts";
import { readCommitSources } from "./commit-sources.ts";
import { selectChangedMutants } from "./select-mutants.ts";

type Files = Readonly<Record<string, string>>;

const RULE = `function rule(job) {
  if (job.first) return "the first of the results";
  note("a statement between the conditions");
  if (job.second) return "the second of the results";
}
`;
const CHAIN = `function chain(job) {
  if (job.other) return "a result of another condition";
  return (
    first(job) &&
    second(job) &&
    third(job)
  );
}
`;
const EDITED = RULE.replace("job.second", "job.edited");
const ALL_OF_RULE = ["job.first", "job.second"];

const block = (...conditions: readonly string[]): string =>
  `function aLongUnchangedName() {\n${conditions.map((one) => `if (${one}) f();\n`).join("")}}`;

/** The subjects of the selected mutants, by file. */
function select(before: Files, after: Files, words: readonly string[] = []) {
  const sources = { before: new Map(Object.entries(before)), now: new Map(Object.entries(after)) };
  const selected = selectChangedMutants("/project", sources, words);
  if (!selected.ok) return selected.error;
  return Object.fromEntries(
    [...Map.groupBy(selected.value, ({ path }) => path)].map(([path, mutants]) => [
      path,
      [...new Set(mutants.map(({ original }) => original))],
    ]),
  );
}

test.each([
  ["an edited condition", RULE, EDITED, ["job.edited"]],
  [
    "a negated block",
    CHAIN,
    CHAIN.replace("return (", "return !("),
    ["first(job) && second(job) && third(job)", "first(job)", "second(job)", "third(job)"],
  ],
  ["a condition on an edited line", RULE, RULE.replace("the first", "one"), ["job.first"]],
  ["an added line", RULE, RULE.replace("{\n", "{\nif (job.second) stop();\n"), ["job.second"]],
  ["a copy of a function", RULE, `${RULE}${RULE.replace("rule", "copy")}`, ALL_OF_RULE],
  ["a file that had a syntax error", `${RULE}const = ;`, RULE, ALL_OF_RULE],
  ["a reordered line", block("a", "b", "c"), block("b", "c", "a"), ["a"]],
  ["a line before unchanged ones", block("a", "b", "c"), block("x", "b", "c"), ["x"]],
  [
    "a condition without its last line",
    block("a\n&& b\n&& c\n"),
    block("a\n&& b\n"),
    ["a && b", "a", "b"],
  ],
  [
    "the inner parts of an edited condition",
    block("a &&\n(b || c)"),
    block("x &&\n(b || c)"),
    ["x && (b || c)", "x", "b || c", "b", "c"],
  ],
  ["nothing for an added export", "const f = a < b;", "export const f = a < b;", null],
  ["nothing for a line deleted between conditions", RULE, RULE.replace(/ {2}note.*\n/, ""), null],
  ["nothing for indentation or line ends", RULE, RULE.replaceAll("\n", "\r\n  "), null],
  ["nothing for a renamed function", RULE, RULE.replace("rule", "oldRule"), null],
  ["nothing for functions that swap positions", RULE + CHAIN, CHAIN + RULE, null],
])("selects %s", (_, before, after, expected) => {
  expect(select({ "a.ts": before }, { "a.ts": after })).toEqual(
    expected === null ? {} : { "a.ts": expected },
  );
});

test.each([
  ["second(job)", "edited(job)", ["first(job)", "edited(job)", "third(job)"]],
  ["    first(job) &&\n", "", ["second(job)", "third(job)"]],
  ["    second(job) &&\n", "", ["first(job)", "third(job)"]],
  ["third(job)", "third(job) // why", ["first(job)", "second(job)", "third(job)"]],
])("selects a whole condition in which %j becomes %j", (old, text, clauses) => {
  expect(select({ "a.ts": CHAIN }, { "a.ts": CHAIN.replace(old, text) })).toEqual({
    "a.ts": [clauses.join(" && "), ...clauses],
  });
});

test("selects a shortened condition that equals another one of its function", () => {
  const twice = (clause: string) => `function twice() {\nf(a && b);\nf(\n${clause}a && b\n);\n}`;

  expect(select({ "a.ts": twice("c &&\n") }, { "a.ts": twice("") })).toEqual({
    "a.ts": ["a && b", "a", "b"],
  });
});

test.each<[string, Files, Record<string, string[]>]>([
  ["a deleted file", { "b.ts": "" }, {}],
  ["a renamed file", { "b.ts": RULE + CHAIN }, {}],
  ["a moved and exported function", { "a.ts": CHAIN, "b.ts": `export ${RULE}` }, {}],
  ["a moved and edited function", { "a.ts": CHAIN, "b.ts": EDITED }, { "b.ts": ["job.edited"] }],
  ["a copied function", { "0.ts": RULE, "a.ts": RULE }, { "0.ts": ALL_OF_RULE }],
  ["a function moved twice", { "b.ts": RULE, "c.ts": RULE }, { "c.ts": ALL_OF_RULE }],
  [
    "a rule that replaces a moved one",
    { "a.ts": EDITED, "legacy/a.ts": RULE },
    { "a.ts": ["job.first", "job.edited"] },
  ],
  [
    "a function with one line of a deleted one",
    { "b.ts": `function other(job) {\n${RULE.split("\n")[1]}\n${"work(job);\n".repeat(9)}}` },
    { "b.ts": ["job.first"] },
  ],
])("selects only the new conditions after %s", (_, after, expected) => {
  expect(select({ "a.ts": RULE + CHAIN }, after)).toEqual(expected);
});

test("a function that leaves test code is new", () => {
  const before = { "a.test.ts": RULE, "a/testing/fake.ts": RULE, "tests/a.ts": RULE };

  expect(select(before, { "b.ts": RULE })).toEqual({ "b.ts": ALL_OF_RULE });
});

test("omits tests, fakes and generated code, and scripts unless a path names them", () => {
  const others = ["a.test.ts", "a/testing/fake.ts", "tests/a.ts", "scripts/a.ts"];
  const after = {
    ...Object.fromEntries(others.map((path) => [path, RULE])),
    "a_pb.ts": `// @generated by protoc-gen-es\n${RULE}`,
    "builds.ts": `// Generated by scripts/build-launcher.ts\n${RULE}`,
  };

  expect(select({}, after)).toEqual({});
  expect(select({}, after, ["."])).toEqual({});
  expect(select({}, after, ["scripts"])).toEqual({ "scripts/a.ts": ALL_OF_RULE });
});

test("paths narrow the change, and a move from outside them stays a move", () => {
  const after = { "a/new.ts": RULE, "a/moved.ts": CHAIN, "b/new.ts": RULE, "c/invalid.ts": "=" };
  const within = (word: string) => select({ "old.ts": CHAIN }, after, [word]);

  expect(within("a")).toEqual({ "a/new.ts": ALL_OF_RULE });
  expect(within("a/new.ts:4")).toEqual({ "a/new.ts": ["job.second"] });
  expect(within("a/moved.ts")).toEqual({});
  expect(within("c")).toStartWith("c/invalid.ts has a syntax error");
  expect(within(".")).toStartWith("c/invalid.ts has a syntax error");
  expect(within("d")).toStartWith("d is neither");
});

describe.skipIf(isMissing("git"))("with git", () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-conditions-"));
  afterAll(() => rmSync(directory, { recursive: true }));

  function git(cwd: string, ...words: readonly string[]): string {
    const env = { PATH: process.env["PATH"], GIT_CONFIG_NOSYSTEM: "1" };
    const identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"];
    const run = Bun.spawnSync(["git", ...identity, ...words], { cwd, env });
    expect(run.exitCode, run.stderr.toString()).toBe(0);
    return run.stdout.toString().trim();
  }

  function commit(root: string, files: Files): void {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
    git(root, "add", ".");
    git(root, "commit", "-m", "change");
  }

  function createRepository(name: string, files: Files): string {
    const root = join(directory, name);
    mkdirSync(root);
    git(root, "init");
    commit(root, files);
    return root;
  }

  async function check(root: string, since: string, targets: readonly string[] = []) {
    const started: string[] = [];
    const report = await checkConditions({
      ...{ root, since, targets, tests: [], jobs: 1, startMillis: TEST_MILLIS },
      onStart: (text) => started.push(text),
      onProgress: () => {},
    });
    return report.ok ? { started, ...report.value } : report.error;
  }

  test("covers committed, staged, unstaged and untracked changes, whatever git's settings", async () => {
    const names = ["committed.ts", "same é.ts", "staged.ts", "un staged é.ts"];
    const root = createRepository("all", Object.fromEntries(names.map((name) => [name, RULE])));
    commit(root, { "committed.ts": EDITED });
    for (const name of names.slice(2)) writeFileSync(join(root, name), EDITED);
    git(root, "add", "staged.ts");
    writeFileSync(join(root, "untracked.ts"), "if (isNew) f();");
    appendFileSync(
      join(root, ".git/config"),
      "[diff]\nnoprefix = true\nexternal = false\ninterHunkContext = 9\n[color]\nui = always\n",
    );

    const report = await check(root, "HEAD~1");

    expect(report).toMatchObject({ started: ["8 mutants in 4 files"], survivorCount: 8 });
    const lines = typeof report === "string" ? [] : report.lines;
    expect([...new Set(lines.flatMap((line) => /^.*\.ts:.*/.exec(line) ?? []))]).toEqual([
      "committed.ts:4: job.edited",
      "staged.ts:4: job.edited",
      "un staged é.ts:4: job.edited",
      "untracked.ts:1: isNew",
    ]);
  });

  test("a change without a condition succeeds, and an unknown commit does not", async () => {
    const root = createRepository("none", { "a.ts": RULE });
    appendFileSync(join(root, "a.ts"), "export const ONE = 1;");

    expect(await check(root, "HEAD")).toEqual({
      started: [],
      lines: ["no condition of product source has changed since HEAD"],
      survivorCount: 0,
    });
    expect(await check(root, "HEAD", ["a.ts"])).toMatchObject({
      lines: ["no condition of a.ts has changed since HEAD"],
    });
    for (const word of ["missing", "", "--all", "HEAD..HEAD", "HEAD^{tree}", "a.ts"])
      expect(await check(root, word)).toStartWith(`--since "${word}" names no commit`);
  });

  test("reads the modules of a commit, and fails if git lacks one", () => {
    const files = { "é 1.ts": "// é😀\n", "b.tsx": "", "c.ts": RULE };
    const root = createRepository("damaged", { ...files, "d.md": "text" });
    expect(readCommitSources(root, "HEAD")).toEqual(ok(new Map(Object.entries(files))));

    const without = (object: string) => {
      const id = git(root, "rev-parse", object);
      rmSync(join(root, ".git/objects", id.slice(0, 2), id.slice(2)));
      return readCommitSources(root, "HEAD");
    };

    expect(without("HEAD:c.ts")).toEqual(err("git cannot read c.ts of HEAD"));
    expect(without("HEAD^{tree}")).toEqual(err(expect.stringContaining("git ls-tree failed")));
  });

  test("fails outside a repository, and without git", () => {
    const root = join(directory, "plain");
    mkdirSync(root);
    // This stops the search for a repository that contains the temporary directory.
    writeFileSync(join(root, ".git"), "gitdir: missing");

    expect(readCommitSources(root, "HEAD")).toEqual(err(expect.stringContaining("git rev-parse")));
    expect(readCommitSources(root, "HEAD", null)).toEqual(
      err("--since needs git; install it, or name the files instead"),
    );
  });
});
