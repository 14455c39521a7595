import { closeSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { TEST_ENVIRONMENT, TEST_MILLIS } from "../../tests/support/test-settings.ts";
import { BRIEF_RUN_SETTINGS } from "../brief-run.ts";
import {
  INSTRUCTIONS_VARIABLE,
  type Instructions,
  type JournalEntry,
  type Outcome,
} from "./journal.ts";
import type { TreeCopy } from "./tree-copy.ts";

export type TestRequest = {
  /** They run in this order, until a test fails. */
  readonly testFiles: readonly string[];
  /** The text to load in place of each module. */
  readonly modules: ReadonlyMap<string, string>;
  readonly limitMillis: number;
};

export type FileTrace = {
  readonly testFile: string;
  readonly millis: number;
  readonly values: readonly { readonly probe: number; readonly outcome: Outcome }[];
};

export type TestRun = {
  /** `crashed` is any end for which Bun has reported neither success nor a failed test. */
  readonly end: "passed" | "failed" | "timed-out" | "crashed";
  readonly millis: number;
  /** The files that have started. */
  readonly traces: readonly FileTrace[];
  readonly output: string;
};

const PASSED = /^Ran \d+ tests? across/m;
const FAILED = /^(Bailed out after \d+ failure| *[1-9]\d* (fail|errors?)$)/m;

/** Runs one `bun test` in the copy, and removes its temporary files and processes. */
export async function runTests(copy: TreeCopy, request: TestRequest): Promise<TestRun> {
  const directory = copy.createDirectory();
  const absolute = (path: string): string => join(copy.root, path);
  const instructions: Instructions = {
    modules: Object.fromEntries([...request.modules].map(([path, text]) => [absolute(path), text])),
    testFiles: request.testFiles.map(absolute),
    journalPath: join(directory, "journal"),
  };
  writeFileSync(join(directory, "instructions"), JSON.stringify(instructions));
  writeFileSync(instructions.journalPath, "");

  const startedAt = Date.now();
  const { exitCode, isLate } = await runProcess(copy.root, directory, request);
  const endedAt = Date.now();

  const output = readFileSync(join(directory, "output"), "utf8");
  const traces = parseJournal(copy.root, readFileSync(instructions.journalPath, "utf8"), endedAt);
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  const isComplete = traces.length === request.testFiles.length;
  const run = { millis: endedAt - startedAt, traces, output };
  if (exitCode === 0 && isComplete && PASSED.test(output)) return { ...run, end: "passed" };
  if (exitCode === 1 && FAILED.test(output)) return { ...run, end: "failed" };
  return { ...run, end: isLate ? "timed-out" : "crashed" };
}

async function runProcess(
  root: string,
  directory: string,
  { testFiles, limitMillis }: TestRequest,
): Promise<{ readonly exitCode: number; readonly isLate: boolean }> {
  const preload = join(import.meta.dir, "preload.ts");
  const flags = ["--bail", "--dots", `--timeout=${TEST_MILLIS}`, `--preload=${preload}`];
  const paths = testFiles.map((path) => `./${path}`);
  const output = openSync(join(directory, "output"), "a");
  const child = Bun.spawn([process.execPath, "--no-env-file", "test", ...flags, ...paths], {
    cwd: root,
    env: {
      ...process.env,
      ...BRIEF_RUN_SETTINGS,
      ...TEST_ENVIRONMENT,
      [INSTRUCTIONS_VARIABLE]: join(directory, "instructions"),
      // Bun then rejects `test.only`, and writes no snapshots.
      CI: "true",
      FORCE_COLOR: undefined,
      // A mutant must not rewrite the golden file that would detect it.
      UPDATE: undefined,
      // A test that is stopped does not clean up.
      TMPDIR: directory,
    },
    stdio: ["ignore", output, output],
    // In a process group of its own, it can be killed with its children.
    detached: true,
  });
  closeSync(output);
  const kill = (): void => void orNull(() => process.kill(-child.pid, "SIGKILL"));
  let isLate = false;
  const limit = setTimeout(() => {
    isLate = true;
    kill();
  }, limitMillis);
  // The processes must end before the copy is removed.
  process.prependListener("exit", kill);
  const exitCode = await child.exited;
  clearTimeout(limit);
  process.off("exit", kill);
  kill();
  return { exitCode, isLate };
}

function parseJournal(root: string, journal: string, endedAt: number): readonly FileTrace[] {
  const started: { testFile: string; at: number; values: FileTrace["values"][number][] }[] = [];
  for (const line of journal.split("\n").slice(0, -1)) {
    const entry: JournalEntry = JSON.parse(line);
    if (entry.kind === "start") started.push({ ...entry, values: [] });
    else started.at(-1)?.values.push(entry);
  }
  return started.map(({ testFile, at, values }, index) => ({
    testFile: relative(root, testFile),
    millis: (started[index + 1]?.at ?? endedAt) - at,
    values,
  }));
}
