import { constants } from "node:os";
import { findMissing } from "../tests/support/requirements.ts";
import { parseCount, parseWords, reject } from "./command-line.ts";
import { checkConditions } from "./conditions/check-conditions.ts";
import { ROOT } from "./testing/repository.ts";

/** Lists the changes to conditions that no test detects (scripts/conditions/README.md). */

const USAGE =
  "scripts/bun run conditions [--since COMMIT] [--tests PATH]… [--jobs N] [PATH[:FIRST[-LAST]]…]";
const START_MILLIS = 5_000;
const CLEAR_LINE = "\r\x1b[K";

const { values, positionals } = parseWords({
  allowPositionals: true,
  options: {
    since: { type: "string" },
    tests: { type: "string", multiple: true, default: [] },
    jobs: { type: "string", default: "1" },
    help: { type: "boolean", default: false },
  },
});
if (values.help) {
  console.log(`usage: ${USAGE}`);
  process.exit(0);
}
if (positionals.length === 0 && values.since === undefined)
  reject(`name a source file, a directory or a commit: ${USAGE}`);
const jobs = parseCount("jobs", values.jobs);

// The handlers of "exit" stop the tests and remove the copy.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
// Otherwise every test process would probe the machine.
process.env["NL_TEST_MISSING"] ??= Object.keys(findMissing()).join(",");

const isTerminal = process.stderr.isTTY === true;
let progress = "copying the project";
const timer = setInterval(showProgress, isTerminal ? 500 : 15_000);
const report = await checkConditions({
  root: ROOT,
  targets: positionals,
  since: values.since,
  tests: values.tests,
  jobs,
  startMillis: START_MILLIS,
  onStart: (text) => console.error(`${isTerminal ? CLEAR_LINE : ""}${text}`),
  onProgress: (text) => {
    progress = text;
  },
});
clearInterval(timer);
if (isTerminal) process.stderr.write(CLEAR_LINE);
if (!report.ok) reject(report.error);
console.log(`${report.value.lines.join("\n")}; ${elapsedSeconds()} s`);
process.exitCode = report.value.survivorCount === 0 ? 0 : 1;

function showProgress(): void {
  const line = `… ${elapsedSeconds()} s: ${progress}`;
  process.stderr.write(isTerminal ? `${CLEAR_LINE}${line}` : `${line}\n`);
}

function elapsedSeconds(): number {
  return Math.round(performance.now() / 1000);
}
