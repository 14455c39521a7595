import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import knownFlaky from "../tests/flaky.json";
import { CPU_BOUND_MILLIS } from "../tests/support/cpu-bound.ts";
import { reportMissing } from "../tests/support/requirements.ts";
import { TEST_ENVIRONMENT, TEST_MILLIS } from "../tests/support/test-settings.ts";
import { Background, type Child } from "./background.ts";
import { reject } from "./command-line.ts";
import { Progress } from "./test-progress.ts";
import {
  addTallies,
  countAsFlaky,
  countFinished,
  EMPTY_TALLY,
  formatTally,
  parseFailedFiles,
  parseTally,
  type Tally,
} from "./test-report.ts";
import { CPU_BOUND, QUICK_SUITES, SUITES, type Suite } from "./test-suites.ts";

/**
 * Runs the suites, one line each; the last line is `N passed, N failed`. Suites that
 * depend on real time run one after another. The CPU-bound ones run at the same time, in the
 * background: at the lowest priority, so that they add no load.
 */

const root = join(import.meta.dir, "..");
const bun = [process.execPath, `--config=${join(root, "bunfig.toml")}`, "--no-env-file"];
const isCi = process.env["CI"] === "true";

/** More failed files than this are not flakiness. */
const RERUN_FILES_MAX = 3;

/** Longest files first. Reloading all modules for each file would double the work. */
const PARALLEL_FLAGS = ["--no-isolate", "--timings=tests/timings.json"];

const wanted = process.argv.slice(2).flatMap((name) => (name === "quick" ? QUICK_SUITES : name));
const names = ["quick", "checks", ...SUITES.map(({ name }) => name)];
const unknown = wanted.find((name) => !names.includes(name));
if (unknown !== undefined) reject(`there is no suite ${unknown}; there are ${names.join(", ")}`);
let total = EMPTY_TALLY;
let program: string | undefined;
const suites = SUITES.filter(({ name, isOptional }) =>
  wanted.length === 0 ? !isOptional : wanted.includes(name),
);
for (const suite of suites) requirePrograms(suite);
const foreground = suites.filter(({ isCpuBound }) => !isCpuBound);
console.log(`… running ${new Set(suites.flatMap(({ paths }) => paths)).size} test files`);
const missing = reportMissing();
if (missing.length > 0) {
  console.log("  to install the tools: scripts/bun scripts/install-test-tools.ts");
  if (isCi) total = addTallies(total, { ...EMPTY_TALLY, failed: missing.length });
}

const progress = new Progress();
const background = new Background(foreground.length > 0);
await Promise.all([runSuites(foreground).then(() => background.promote()), runBackground()]);
if (wanted.length === 0) console.log("- long         not run here; CI runs it: scripts/test long");
console.log(formatTally(total));
process.exit(total.failed === 0 && total.passed > 0 ? 0 : 1);

function add(name: string, { tally, millis, output }: Outcome): void {
  if (tally.failed + tally.flaky > 0) progress.print(output.trimEnd());
  const mark = tally.failed > 0 ? "✗" : tally.flaky > 0 ? "!" : "✓";
  progress.print(
    `${mark} ${name.padEnd(12)} ${formatTally(tally)} in ${(millis / 1000).toFixed(1)} s`,
  );
  total = addTallies(total, tally);
}

type Outcome = { readonly tally: Tally; readonly millis: number; readonly output: string };

async function runSuites(list: readonly Suite[]): Promise<void> {
  for (const suite of list) add(suite.name, await run(suite));
}

async function runBackground(): Promise<void> {
  if (wanted.length === 0 || wanted.includes("checks")) await runChecks();
  await runSuites(suites.filter(({ isCpuBound }) => isCpuBound));
}

type Finished = { readonly output: string; readonly exitCode: number; readonly millis: number };
type Part = Pick<Suite, "name" | "limit" | "env" | "isCpuBound">;

function runBun(words: readonly string[], part: Part): Promise<Finished> {
  const piped = {
    cwd: root,
    env: part.env ?? process.env,
    stdout: "pipe",
    stderr: "pipe",
  } as const;
  if (!part.isCpuBound) return collect(Bun.spawn([...bun, ...words], piped), part);
  // Ctrl-C does not reach the background's session, so its processes must end with this one.
  return background.run([...bun, "--no-orphans", ...words], piped, (child) => collect(child, part));
}

async function collect(child: Child, { name, limit }: Part): Promise<Finished> {
  const started = performance.now();
  const timeout = setTimeout(() => child.kill("SIGKILL"), limit * 1000);
  let finishedTests = 0;
  progress.update(name, finishedTests);
  const read = async (stream: Child["stdout"]): Promise<string> => {
    let text = "";
    for await (const chunk of stream.pipeThrough(new TextDecoderStream())) {
      text += chunk;
      finishedTests += countFinished(chunk);
      progress.update(name, finishedTests);
    }
    return text.replace(/^\.+\n/gm, "");
  };
  const [stdout, stderr] = await Promise.all([read(child.stdout), read(child.stderr)]);
  const exitCode = await child.exited;
  clearTimeout(timeout);
  progress.finish(name);
  const millis = performance.now() - started;
  const late = millis >= limit * 1000 ? `\n${name}: timed out after ${limit} s\n` : "";
  return { output: `${stdout}${stderr}${late}`, exitCode, millis };
}

async function runChecks(): Promise<void> {
  const part = { name: "checks", ...CPU_BOUND };
  const { output, exitCode, millis } = await runBun(["scripts/check.ts"], part);
  const passed = output.match(/^✓/gm)?.length ?? 0;
  const failed = Math.max(output.match(/^✗/gm)?.length ?? 0, exitCode === 0 ? 0 : 1);
  add("checks", { tally: { ...EMPTY_TALLY, passed, failed }, millis, output });
}

async function run(suite: Suite): Promise<Outcome> {
  const env = {
    ...process.env,
    ...suite.env,
    ...TEST_ENVIRONMENT,
    NL_TEST_MISSING: missing.join(","),
    ...(suite.usesBinary ? { NL_TEST_PROGRAM: builtProgram() } : {}),
  };
  const first = await runFiles(suite, env);
  const failed = parseFailedFiles(first.output);
  if (!suite.rerunsFailures || failed.length === 0 || failed.length > RERUN_FILES_MAX) return first;
  const again = await runFiles({ ...suite, paths: failed, lanes: 1 }, env);
  const millis = first.millis + again.millis;
  if (again.tally.failed > 0) {
    return { tally: first.tally, millis, output: `${first.output}\nrerun alone:\n${again.output}` };
  }
  const { tally, lines } = countAsFlaky(first.tally, failed, { isCi, known: knownFlaky });
  return { tally, millis, output: [first.output, ...lines].join("\n") };
}

async function runFiles(suite: Suite, env: Record<string, string | undefined>): Promise<Outcome> {
  const paths = suite.paths.map((path) => `./${path}`);
  const timeout = `--timeout=${suite.isCpuBound ? CPU_BOUND_MILLIS : TEST_MILLIS}`;
  const flags = ["--dots", timeout, `--parallel=${suite.lanes}`, ...PARALLEL_FLAGS];
  const { output, exitCode, millis } = await runBun(["test", ...flags, ...paths], {
    ...suite,
    env,
  });
  const counted = parseTally(output);
  const tally = exitCode !== 0 && counted.failed === 0 ? { ...counted, failed: 1 } : counted;
  return { tally, millis, output };
}

/** The binary starts in a fifth of the time of the source, and the tests start it hundreds of times. */
function builtProgram(): string {
  if (program !== undefined) return program;
  const directory = mkdtempSync(join(tmpdir(), "nl-built-"));
  process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
  program = join(directory, "nl");
  const { exitCode, stderr } = Bun.spawnSync([...bun, "scripts/build.ts", program], { cwd: root });
  if (exitCode !== 0) console.log(`nl could not be built: ${stderr}`);
  return program;
}

function requirePrograms({ name, programs = {} }: Suite): void {
  const lacking = Object.keys(programs).filter((one) => Bun.which(one) === null);
  if (lacking.length === 0) return;
  const packages = lacking.map((one) => programs[one]).join(" ");
  reject(`the suite ${name} needs ${lacking.join(", ")}: as root, run apt-get install ${packages}`);
}
