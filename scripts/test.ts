import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import knownFlaky from "../tests/flaky.json";
import { SHORT_LIFE_SETTINGS } from "../tests/support/long-run.ts";
import { findTool, TOOLS } from "../tests/support/requirements.ts";
import { BRIEF_RUN_SETTINGS } from "./brief-run.ts";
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

/** Runs every suite, one line of progress each; the last line is `N passed, N failed`. */

const root = join(import.meta.dir, "..");
const bun = [process.execPath, `--config=${join(root, "bunfig.toml")}`, "--no-env-file"];
const isCi = process.env["CI"] === "true";

type Suite = {
  readonly name: string;
  readonly paths: readonly string[];
  /** Timeout in seconds: several times what an idle machine needs. */
  readonly limit: number;
  /** Files run in parallel. Two cores are enough for three clusters, which mostly wait. */
  readonly lanes: number;
  /** Failed files are rerun alone, to tell a flaky test from a broken one. */
  readonly rerunsFailures?: boolean;
  /** The tests run the built binary instead of the source. */
  readonly usesBinary?: boolean;
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Runs only when it is named. */
  readonly isOptional?: boolean;
};

/** Tests of rare faults and operations, and of the browser, which would exceed ten minutes in all. */
const ONLY_LONG = [
  ...["backup", "broken-invariant", "dashboard", "differing-state", "failing-disk", "failover"],
  ...["harmed-node", "install", "joining", "leader-kills", "low-disk", "members", "overload"],
  ...["recover", "recovered-by-mistake", "rolling-restart", "saved-snapshot", "snapshots"],
  ...["up-and-down", "upgrade"],
].map((name) => `tests/cluster/${name}.test.ts`);

const testFiles = (directory: string): string[] => [
  ...new Bun.Glob(`${directory}/**/*.test.ts`).scanSync(root),
];

const hasLongForm = (path: string): boolean =>
  readFileSync(join(root, path), "utf8").includes("isLongRun");

const SUITES: readonly Suite[] = [
  {
    name: "units",
    paths: [
      "engine",
      "cmd",
      "tui",
      "tests/tidy.test.ts",
      "tests/pitfalls.test.ts",
      "tests/documents.test.ts",
      "tests/mutants",
      "tests/golden",
      "tests/surface",
      "tests/test-report.test.ts",
    ],
    limit: 600,
    lanes: 2,
    env: BRIEF_RUN_SETTINGS,
  },
  { name: "simulator", paths: ["tests/sim"], limit: 600, lanes: 2 },
  { name: "scenarios", paths: ["tests/scenarios"], limit: 120, lanes: 1 },
  { name: "contracts", paths: ["tests/contracts"], limit: 600, lanes: 3, rerunsFailures: true },
  {
    name: "cluster",
    paths: testFiles("tests/cluster").filter((path) => !ONLY_LONG.includes(path)),
    limit: 1200,
    lanes: 3,
    rerunsFailures: true,
    usesBinary: true,
    env: SHORT_LIFE_SETTINGS,
  },
  {
    name: "integrations",
    paths: ["tests/integrations"],
    limit: 600,
    lanes: 3,
    rerunsFailures: true,
    usesBinary: true,
    env: SHORT_LIFE_SETTINGS,
  },
  {
    name: "long",
    paths: testFiles("tests").filter((path) => ONLY_LONG.includes(path) || hasLongForm(path)),
    limit: 1200,
    lanes: 3,
    rerunsFailures: true,
    usesBinary: true,
    env: { NL_TEST_LONG: "1" },
    isOptional: true,
  },
];
/** More failed files than this are not flakiness. */
const RERUN_FILES_MAX = 3;

/** The default of 5 s is too short on a busy machine. */
const TEST_TIMEOUT = ["--timeout", "60000"];
/** Longest files first. Reloading all modules for each file would double the work. */
const PARALLEL_FLAGS = ["--no-isolate", "--timings=tests/timings.json"];

const wanted = process.argv.slice(2);
const names = ["checks", ...SUITES.map(({ name }) => name)];
const unknown = wanted.find((name) => !names.includes(name));
if (unknown !== undefined) reject(`there is no suite ${unknown}; there are ${names.join(", ")}`);
let total = EMPTY_TALLY;
let program: string | undefined;
const missing = missingRequirements();
if (missing.length > 0) reportMissing();

const checked = wanted.length === 0 || wanted.includes("checks") ? runChecks() : null;
for (const suite of SUITES) {
  const isWanted = wanted.length === 0 ? !suite.isOptional : wanted.includes(suite.name);
  if (isWanted) add(suite.name, await run(suite));
}
await checked;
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

/** Runs beside the suites, at the lowest priority: in the time that their tests spend waiting. */
async function runChecks(): Promise<void> {
  const started = performance.now();
  const priority = wanted.length === 1 ? [] : ["nice", "-n", "19"];
  const argv = [...priority, ...bun, "scripts/check.ts"];
  const child = Bun.spawn(argv, { cwd: root, stdout: "pipe", stderr: "pipe" });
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
  const child = Bun.spawn(
    [
      ...bun,
      "test",
      "--only-failures",
      ...TEST_TIMEOUT,
      `--parallel=${suite.lanes}`,
      ...PARALLEL_FLAGS,
      ...paths,
    ],
    { cwd: root, env, stdout: "pipe", stderr: "pipe" },
  );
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
