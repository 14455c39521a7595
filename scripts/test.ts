import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import knownFlaky from "../tests/flaky.json";
import { CPU_BOUND_MILLIS } from "../tests/support/cpu-bound.ts";
import { findTool, TOOLS } from "../tests/support/requirements.ts";
import { Background, type Child } from "./background.ts";
import { reject } from "./command-line.ts";
import {
  addTallies,
  countAsFlaky,
  EMPTY_TALLY,
  formatTally,
  parseFailedFiles,
  parseTally,
  type Tally,
} from "./test-report.ts";
import { QUICK_SUITES, SUITES, type Suite } from "./test-suites.ts";

/**
 * Runs the suites, one line of progress each; the last line is `N passed, N failed`. Suites that
 * depend on real time run one after another. The CPU-bound ones run at the same time, in the
 * background: at the lowest priority, so that they add no load.
 */

const root = join(import.meta.dir, "..");
const bun = [process.execPath, `--config=${join(root, "bunfig.toml")}`, "--no-env-file"];
const isCi = process.env["CI"] === "true";

/** More failed files than this are not flakiness. */
const RERUN_FILES_MAX = 3;

/** The default of 5 s is too short on a busy machine. */
const TEST_MILLIS = 60_000;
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
const missing = missingRequirements();
if (missing.length > 0) reportMissing();

const background = new Background(foreground.length > 0);
await Promise.all([runSuites(foreground).then(() => background.promote()), runBackground()]);
if (wanted.length === 0) console.log("- long         not run here; CI runs it: scripts/test long");
console.log(formatTally(total));
process.exit(total.failed === 0 && total.passed > 0 ? 0 : 1);

function add(name: string, { tally, millis, output }: Outcome): void {
  if (tally.failed + tally.flaky > 0) console.log(output.trimEnd());
  const mark = tally.failed > 0 ? "✗" : tally.flaky > 0 ? "!" : "✓";
  console.log(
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

function spawnBun(words: readonly string[], options: Pick<Suite, "env" | "isCpuBound">): Child {
  const { env = process.env, isCpuBound = false } = options;
  const piped = { cwd: root, env, stdout: "pipe", stderr: "pipe" } as const;
  // Ctrl-C does not reach the background's session, so its processes must end with this one.
  if (isCpuBound) return background.spawn([...bun, "--no-orphans", ...words], piped);
  return Bun.spawn([...bun, ...words], piped);
}

async function runChecks(): Promise<void> {
  const started = performance.now();
  const child = spawnBun(["scripts/check.ts"], { isCpuBound: true });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  const exitCode = await child.exited;
  const output = `${stdout}${stderr}`;
  const passed = output.match(/^✓/gm)?.length ?? 0;
  const failed = (output.match(/^✗/gm)?.length ?? 0) + (exitCode !== 0 && passed === 0 ? 1 : 0);
  const millis = performance.now() - started;
  add("checks", { tally: { ...EMPTY_TALLY, passed, failed }, millis, output });
}

async function run(suite: Suite): Promise<Outcome> {
  const env = {
    ...process.env,
    ...suite.env,
    // A proxy that the machine names does not lead to what a test has started here.
    NO_PROXY: "localhost,127.0.0.1",
    no_proxy: "localhost,127.0.0.1",
    NL_TEST_MISSING: missing.map(({ name }) => name).join(","),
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
  const started = performance.now();
  const paths = suite.paths.map((path) => `./${path}`);
  const timeout = `--timeout=${suite.isCpuBound ? CPU_BOUND_MILLIS : TEST_MILLIS}`;
  const flags = ["--only-failures", timeout, `--parallel=${suite.lanes}`, ...PARALLEL_FLAGS];
  const child = spawnBun(["test", ...flags, ...paths], { ...suite, env });
  const limit = setTimeout(() => child.kill("SIGKILL"), suite.limit * 1000);
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  const exitCode = await child.exited;
  clearTimeout(limit);
  const millis = performance.now() - started;
  const output = `${stdout}${stderr}`;
  const counted = parseTally(output);
  const tally = exitCode !== 0 && counted.failed === 0 ? { ...counted, failed: 1 } : counted;
  const late =
    millis >= suite.limit * 1000 ? `\n${suite.name}: timed out after ${suite.limit} s\n` : "";
  return { tally, millis, output: output + late };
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

type Missing = { readonly name: string; readonly why: string };

function missingRequirements(): readonly Missing[] {
  const found = Object.entries(TOOLS).flatMap(([name, tool]): Missing[] => {
    if (findTool(tool) === null) return [{ name, why: `no ${tool.program}` }];
    return name === "docker" && !dockerHasImage() ? [{ name, why: "no alpine:latest" }] : [];
  });
  if (process.getuid?.() !== 0) found.push({ name: "root", why: "not root" });
  return found;
}

function dockerHasImage(): boolean {
  if (!existsSync("/var/run/docker.sock")) return false;
  return Bun.spawnSync(["docker", "image", "inspect", "alpine:latest"]).exitCode === 0;
}

function reportMissing(): void {
  const list = missing.map(({ name, why }) => `${name} (${why})`).join(", ");
  console.log(`${isCi ? "✗" : "!"} skipping the tests that need: ${list}`);
  console.log("  to install the tools: scripts/bun scripts/install-test-tools.ts");
  if (isCi) total = addTallies(total, { ...EMPTY_TALLY, failed: missing.length });
}
