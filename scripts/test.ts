import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { orNull } from "../engine/lib/result.ts";
import { TIERS } from "../tests/support/tier.ts";
import { reject } from "./command-line.ts";
import { omittedLines, omittedScriptLines, planChange } from "./testing/changed.ts";
import { filesPart, PARTS, type Part, partsNamed, partsOf } from "./testing/parts.ts";
import { publishResults } from "./testing/pending-results.ts";
import { readRecordedTimes } from "./testing/recorded-times.ts";
import { PENDING_PATH, RECORD_PATH } from "./testing/release-record.ts";
import { partLine, remainingOf, totalLines } from "./testing/release-time.ts";
import { ROOT, removeTemporaryPaths, resultPath, uncommittedPaths } from "./testing/repository.ts";
import { formatResult, type PartResult, PartRunner } from "./testing/run-part.ts";
import { failureRecorder, openRecord, releaseRunner } from "./testing/run-release.ts";
import { skipList, skipSummary } from "./testing/skips.ts";
import { addTallies, EMPTY_TALLY, formatTally } from "./testing/tally.ts";
import { testFiles } from "./testing/tiers.ts";

/** Runs tests and checks (tests/README.md). The last line is `N passed, N failed`. */

const USAGE = `usage: scripts/test                  run the default tier
       scripts/test changed [TIER]   format, lint and test what the uncommitted change affects;
                                     with ci or release, also in those tiers
       scripts/test PATH|PART…       run test files, directories or parts
       scripts/test ci               run the CI tier
       scripts/test release [PART…]  run what is due for a release, and record the results
       scripts/test measure PATH|PART…
                                     run them, and record their times in tests/times.tsv
       scripts/test parts            list the parts, what is due, and the minutes until a release
       scripts/test skipped          list the tests that the last run skipped`;

const SKIP_LIST = resultPath("skipped.txt");

const [action, ...rest] = process.argv.slice(2);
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
else finish(await runParts(selectParts(), failureRecorder(runner)));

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
  const tier =
    TIERS.find((one) => one === (rest.join(" ") || "default")) ??
    reject(`"${rest.join(" ")}" is not a tier; use scripts/test changed, or add ci or release`);
  const changed =
    uncommittedPaths() ?? reject("git cannot list the changes here; run scripts/test");
  if (changed.length === 0) {
    console.log("Nothing has changed since the last commit, so nothing was checked.");
    process.exit(0);
  }
  const { parts, omitted } = planChange(changed, tier);
  const results = await runParts(parts, (part) => runner.run(part));
  for (const line of [...omittedLines(omitted), ...omittedScriptLines(changed)]) console.log(line);
  return results;
}

async function runRelease(): Promise<readonly PartResult[]> {
  const parts = rest.length === 0 ? PARTS : rest.flatMap(requireParts);
  const results = await runParts(parts, releaseRunner(runner));
  const isComplete = publishResults(ROOT, openRecord(), PARTS);
  if (!isComplete) console.log(`The results so far are in ${PENDING_PATH}.`);
  else if (uncommittedPaths()?.includes(RECORD_PATH)) {
    console.log(`Every part has passed. Commit ${RECORD_PATH}.`);
  }
  return results;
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
  const [record, times] = [openRecord(), readRecordedTimes()];
  const parts = PARTS.map((part) => remainingOf(part, record, times));
  for (const part of parts) console.log(partLine(part));
  // On standard error, because scripts read the names from standard output.
  process.stderr.write(`\n${totalLines(parts).join("\n")}\n`);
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
