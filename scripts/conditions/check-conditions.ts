import { err, ok, type Result } from "../../engine/lib/result.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { findImporters, readSources, type Sources } from "../testing/import-graph.ts";
import { readRecordedTimes } from "../testing/recorded-times.ts";
import { repositoryFiles } from "../testing/repository.ts";
import { isTestFile, tierOf } from "../testing/tiers.ts";
import { readCommitSources } from "./commit-sources.ts";
import { dependentTests } from "./dependent-tests.ts";
import type { Mutant } from "./find-mutants.ts";
import { isDetected, MutantSearch } from "./mutant-search.ts";
import { countSurvivors, formatFindings, formatOmitted, formatTotals } from "./report.ts";
import { isWithin, pathFrom, selectChangedMutants, selectMutants } from "./select-mutants.ts";
import { TestRunner } from "./test-runner.ts";
import { TreeCopy } from "./tree-copy.ts";

export type CheckOptions = {
  readonly root: string;
  readonly targets: readonly string[];
  /** A commit. Only the conditions that have changed since then are mutated. */
  readonly since?: string | undefined;
  /** Files and directories of any tier. Without any, the default tier runs. */
  readonly tests: readonly string[];
  readonly jobs: number;
  /** Added to each time limit, for loading the modules. */
  readonly startMillis: number;
  /** Receives the size of the run, before any test starts. */
  readonly onStart: (text: string) => void;
  readonly onProgress: (text: string) => void;
};

export type Report = { readonly lines: readonly string[]; readonly survivorCount: number };

/** These start detached processes, which a mutant does not reach and a stopped test leaves behind. */
const REAL_PROCESSES = /^tests\/(cluster|contracts)\//;

/** Tests the mutants of the targets in a copy of the project. An error is for the user. */
export async function checkConditions(options: CheckOptions): Promise<Result<Report, string>> {
  const copy = new TreeCopy(options.root);
  try {
    return await checkCopy(copy, options);
  } finally {
    copy.remove();
  }
}

async function checkCopy(copy: TreeCopy, options: CheckOptions): Promise<Result<Report, string>> {
  const modules = repositoryFiles(copy.root).filter((path) => /\.tsx?$/.test(path));
  const sources = readSources(copy.root, modules);
  const mutants = chooseMutants(options, sources);
  if (!mutants.ok) return mutants;
  const mayRun = chooseTests(options, modules.filter(isTestFile));
  if (!mayRun.ok) return mayRun;
  if (mutants.value.length === 0) {
    const scope = options.targets.join(", ") || "product source";
    const line = `no condition of ${scope} has changed since ${options.since}`;
    return ok({ lines: [line], survivorCount: 0 });
  }
  const importers = findImporters(sources);
  const paths = [...new Set(mutants.value.map(({ path }) => path))];
  options.onStart(`${counted(mutants.value.length, "mutant")} in ${counted(paths.length, "file")}`);
  const dependents = new Map(paths.map((path) => [path, [...dependentTests(importers, path)]]));
  const chosen = [...dependents].map(
    ([path, tests]) => [path, new Map(tests.filter(([test]) => mayRun.value.has(test)))] as const,
  );

  const search = new MutantSearch({
    runner: new TestRunner(copy, options.startMillis),
    sources,
    mutants: mutants.value,
    tests: new Map(chosen),
    recordedSeconds: recordedSeconds(),
    jobs: options.jobs,
    onProgress: options.onProgress,
  });
  const findings = await search.run();
  if (!findings.ok) return findings;

  const omitted = [...findings.value]
    .flatMap(([{ path }, finding]) => (isDetected(finding) ? [] : (dependents.get(path) ?? [])))
    .flatMap(([test]) => (mayRun.value.has(test) ? [] : test));
  const survivorCount = countSurvivors(findings.value);
  const lines = [
    ...formatFindings(findings.value),
    ...(survivorCount > 0 ? formatOmitted([...new Set(omitted)]) : []),
    `${formatTotals(findings.value)}; test files run: ${search.testFileCount}`,
  ];
  return ok({ lines, survivorCount });
}

function chooseMutants(
  { root, targets, since }: CheckOptions,
  now: Sources,
): Result<readonly Mutant[], string> {
  if (since === undefined) return selectMutants(root, now, targets);
  const before = readCommitSources(root, since);
  return before.ok ? selectChangedMutants(root, { before: before.value, now }, targets) : before;
}

function chooseTests(
  { root, tests }: CheckOptions,
  testFiles: readonly string[],
): Result<ReadonlySet<string>, string> {
  const isUsual = (path: string): boolean =>
    tierOf(path) === "default" && !REAL_PROCESSES.test(path);
  const chosen = tests.length === 0 ? testFiles.filter(isUsual) : [];
  for (const word of tests) {
    const named = testFiles.filter((path) => isWithin(path, pathFrom(root, word)));
    if (named.length === 0) return err(`--tests ${word} names no test file`);
    chosen.push(...named);
  }
  return ok(new Set(chosen));
}

/** A file with several forms runs in its shortest. */
function recordedSeconds(): ReadonlyMap<string, number> {
  const longestFirst = readRecordedTimes().toSorted((a, b) => b.elapsedSeconds - a.elapsedSeconds);
  return new Map(longestFirst.map(({ name, elapsedSeconds }) => [name, elapsedSeconds]));
}
