import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { orNull } from "../engine/lib/result.ts";
import { reject } from "./command-line.ts";
import { planChange } from "./testing/changed.ts";
import { filesPart, PARTS, type Part, partsNamed, partsOf } from "./testing/parts.ts";
import { ReleaseRecord } from "./testing/release-record.ts";
import {
  cleanCommit,
  ROOT,
  removeTemporaryPaths,
  resultPath,
  uncommittedPaths,
} from "./testing/repository.ts";
import { formatResult, type PartResult, PartRunner } from "./testing/run-part.ts";
import { skipList, skipSummary } from "./testing/skips.ts";
import { addTallies, EMPTY_TALLY, formatTally } from "./testing/tally.ts";
import { testFiles } from "./testing/tiers.ts";

/** Runs tests and checks (tests/README.md). The last line is `N passed, N failed`. */

const USAGE = `usage: scripts/test                  run the default tier
       scripts/test changed          format, lint and test what the uncommitted change affects
       scripts/test PATH|PART…       run test files, directories or parts
       scripts/test ci               run the CI tier
       scripts/test release [PART…]  run the parts that have not passed on this commit
       scripts/test measure PATH|PART…
                                     run them, and record their times in tests/times.tsv
       scripts/test parts            list the parts, and which have passed on this commit
       scripts/test skipped          list the tests that the last run skipped`;

/** Tests read such variables to run less, or to rewrite their golden files. */
const CHANGES_TESTS = /^(NL_(?!ETCD_SCENARIOS$).*|KILLS|SEED|UPDATE)$/;
const SKIP_LIST = resultPath("skipped.txt");

const [action, ...rest] = process.argv.slice(2);
const record = new ReleaseRecord(resultPath("release.jsonl"));
const runner = new PartRunner({
  isStrict: process.env["CI"] === "true" || action === "ci" || action === "release",
  measures: action === "measure",
});

process.on("exit", removeTemporaryPaths);
// Without a handler, a signal would leave the built binary and the running tests behind.
process.on("SIGHUP", () => process.exit(129));
process.on("SIGINT", () => process.exit(130));
process.on("SIGTERM", () => process.exit(143));

if (action === "--help" || action === "-h") console.log(USAGE);
else if (action === "parts") listParts();
else if (action === "skipped") listSkipped();
else if (action === "release") finish(await runRelease());
else if (action === "changed") finish(await runChanged());
else finish(await runParts(selectParts(), (part) => runner.run(part)));

function selectParts(): readonly Part[] {
  if (action === undefined) return partsOf("default");
  if (action === "ci") {
    requireNoArguments();
    return partsOf("ci");
  }
  const words = action === "measure" ? rest : [action, ...rest];
  if (words.length === 0) reject("name the files or parts to measure; see scripts/test --help");
  const paths = words.filter((word) => partsNamed(word).length === 0).flatMap(filesAt);
  const files = paths.length === 0 ? [] : [filesPart("files", [...new Set(paths)])];
  return [...words.flatMap(partsNamed), ...files];
}

async function runChanged(): Promise<readonly PartResult[]> {
  requireNoArguments();
  const changed =
    uncommittedPaths() ?? reject("git cannot list the changes here; run scripts/test");
  if (changed.length === 0) {
    console.log("Nothing has changed since the last commit, so nothing was checked.");
    process.exit(0);
  }
  const { parts, omitted } = planChange(changed);
  const results = await runParts(parts, (part) => runner.run(part));
  if (omitted.length > 0) console.log(`- left to the higher tiers: ${omitted.length} test files`);
  return results;
}

function runRelease(): Promise<readonly PartResult[]> {
  const parts = rest.length === 0 ? PARTS : rest.flatMap(requireParts);
  const commit = requireReleaseCommit();
  return runParts(parts, async (part) => {
    const earlier = record.passed(commit, part.name);
    if (earlier !== null) {
      console.log(`… ${part.name} has already passed on ${commit.slice(0, 8)}`);
      return earlier;
    }
    const result = await runner.run(part);
    if (cleanCommit() !== commit) {
      reject(`the files changed while ${part.name} ran: commit them, and run the command again`);
    }
    record.add(commit, result);
    return result;
  });
}

function requireReleaseCommit(): string {
  const variable = Object.keys(process.env).find((name) => CHANGES_TESTS.test(name));
  if (variable !== undefined) reject(`${variable} can change what a release tests: unset it`);
  if (uncommittedPaths() === null)
    reject("git cannot read this directory: use a clone of your own");
  return (
    cleanCommit() ??
    reject("a release is tested on a commit: commit your changes, or run scripts/test PART")
  );
}

async function runParts(
  parts: readonly Part[],
  runPart: (part: Part) => Promise<PartResult>,
): Promise<readonly PartResult[]> {
  const results: PartResult[] = [];
  for (const part of parts) {
    const result = await runPart(part);
    console.log(formatResult(result));
    results.push(result);
  }
  // In a long log, the results are far apart.
  if (results.length > 2) console.log(["", ...results.map(formatResult)].join("\n"));
  return results;
}

function finish(results: readonly PartResult[]): never {
  const total = results.map(({ tally }) => tally).reduce(addTallies, EMPTY_TALLY);
  const skipped = results.flatMap((result) => result.skipped);
  const isSaved = orNull(() => {
    mkdirSync(dirname(SKIP_LIST), { recursive: true });
    writeFileSync(SKIP_LIST, skipList(skipped, runner.missing));
    return true;
  });
  const summary = skipSummary(skipped);
  // In a read-only clone, the list cannot wait for `scripts/test skipped`.
  if (summary !== null) console.log(isSaved ? summary : skipList(skipped, runner.missing));
  console.log(formatTally(total));
  process.exit(total.failed === 0 && total.passed > 0 ? 0 : 1);
}

function listParts(): void {
  requireNoArguments();
  const commit = cleanCommit();
  for (const { name, tier, summary } of PARTS) {
    const mark = commit !== null && record.passed(commit, name) !== null ? "passed" : "";
    console.log(`${name.padEnd(18)} ${tier.padEnd(8)} ${mark.padEnd(7)} ${summary}`);
  }
}

function listSkipped(): void {
  requireNoArguments();
  if (!existsSync(SKIP_LIST)) reject("no tests have run in this clone; run scripts/test");
  process.stdout.write(readFileSync(SKIP_LIST));
}

function requireParts(name: string): readonly Part[] {
  const parts = partsNamed(name);
  if (parts.length > 0) return parts;
  return reject(`there is no part "${name}"; scripts/test parts lists them`);
}

function filesAt(word: string): readonly string[] {
  const path = relative(ROOT, resolve(word));
  const found = testFiles().filter(
    (one) => path === "" || one === path || one.startsWith(`${path}/`),
  );
  if (found.length > 0) return found;
  return reject(`"${word}" is neither a part nor a path with tests; see scripts/test --help`);
}

function requireNoArguments(): void {
  if (rest.length > 0) reject(`scripts/test ${action} takes no arguments; see scripts/test --help`);
}
