import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { refuse } from "./command-line.ts";

/** Runs every suite, one line of progress each; the last line is `N passed, N failed`. */

const root = join(import.meta.dir, "..");
const bun = [process.execPath, `--config=${join(root, "bunfig.toml")}`, "--no-env-file"];
const isCi = process.env["CI"] === "true";

type Tally = { passed: number; failed: number; skipped: number };
type Suite = {
  readonly name: string;
  readonly paths: readonly string[];
  /** In seconds, several times what a quiet machine needs: a suite that takes longer hangs. */
  readonly limit: number;
  /** So many files at a time. Two cores are enough for three clusters: they mostly wait. */
  readonly lanes: number;
  /** Real processes under a busy machine: a file that fails beside others is asked once more, alone. */
  readonly asksAgain?: boolean;
};

const SUITES: readonly Suite[] = [
  {
    name: "units",
    paths: [
      "engine",
      "cmd",
      "tui",
      "tests/tidy.test.ts",
      "tests/pitfalls.test.ts",
      "tests/mutants",
      "tests/golden",
      "tests/surface",
    ],
    limit: 600,
    lanes: 2,
  },
  { name: "simulator", paths: ["tests/sim"], limit: 600, lanes: 2 },
  { name: "scenarios", paths: ["tests/scenarios"], limit: 120, lanes: 1 },
  { name: "contracts", paths: ["tests/contracts"], limit: 600, lanes: 2, asksAgain: true },
  { name: "cluster", paths: ["tests/cluster"], limit: 1200, lanes: 3, asksAgain: true },
];
/** More than so many failed files are no accident. */
const ASKED_AGAIN_MAX = 3;

/** A test without a limit of its own: the default of 5 s is short for a machine that is busy. */
const PATIENCE = ["--timeout", "60000"];
/** The longest first. To load all modules again for each file would double the work. */
const SIDE_BY_SIDE = ["--no-isolate", "--timings=tests/timings.json"];

const wanted = process.argv.slice(2);
const names = ["checks", ...SUITES.map(({ name }) => name)];
const unknown = wanted.find((name) => !names.includes(name));
if (unknown !== undefined) refuse(`there is no suite ${unknown}; there are ${names.join(", ")}`);
const total: Tally = { passed: 0, failed: 0, skipped: 0 };
const missing = missingRequirements();
if (missing.length > 0) reportMissing();

if (wanted.length === 0 || wanted.includes("checks")) add("checks", runChecks());
for (const suite of SUITES) {
  if (wanted.length === 0 || wanted.includes(suite.name)) add(suite.name, await run(suite));
}
const skipped = total.skipped > 0 ? `, ${total.skipped} skipped` : "";
console.log(`${total.passed} passed, ${total.failed} failed${skipped}`);
process.exit(total.failed === 0 && total.passed > 0 ? 0 : 1);

function add(name: string, { tally, millis, output }: Outcome): void {
  if (tally.failed > 0) console.log(output.trimEnd());
  const mark = tally.failed === 0 ? "✓" : "✗";
  const skips = tally.skipped > 0 ? `, ${tally.skipped} skipped` : "";
  const counts = `${tally.passed} passed, ${tally.failed} failed${skips}`;
  console.log(`${mark} ${name.padEnd(10)} ${counts} in ${(millis / 1000).toFixed(1)} s`);
  total.passed += tally.passed;
  total.failed += tally.failed;
  total.skipped += tally.skipped;
}

type Outcome = { readonly tally: Tally; readonly millis: number; readonly output: string };

function runChecks(): Outcome {
  const started = performance.now();
  const { stdout, stderr, exitCode } = Bun.spawnSync([...bun, "scripts/check.ts"], { cwd: root });
  const output = `${stdout}${stderr}`;
  const passed = output.match(/^✓/gm)?.length ?? 0;
  const failed = (output.match(/^✗/gm)?.length ?? 0) + (exitCode !== 0 && passed === 0 ? 1 : 0);
  const millis = performance.now() - started;
  return { tally: { passed, failed, skipped: 0 }, millis, output };
}

async function run(suite: Suite): Promise<Outcome> {
  const env = {
    ...process.env,
    // A proxy that the machine names does not lead to what a test has started here.
    NO_PROXY: "localhost,127.0.0.1",
    no_proxy: "localhost,127.0.0.1",
    NL_TEST_MISSING: missing.map(({ name }) => name).join(","),
    ...(suite.name === "cluster" ? { NL_TEST_PROGRAM: builtProgram() } : {}),
  };
  const first = await runFiles(suite, env);
  const failed = filesThatFailed(first.output);
  if (!suite.asksAgain || failed.length === 0 || failed.length > ASKED_AGAIN_MAX) return first;
  const again = await runFiles({ ...suite, paths: failed, lanes: 1 }, env);
  const millis = first.millis + again.millis;
  const output = `${first.output}\nonce more, alone:\n${again.output}`;
  if (again.tally.failed > 0) return { tally: first.tally, millis, output };
  // Nobody shall miss it: what fails now and then is a fault of the test or of nl.
  console.log(`${first.output.trimEnd()}\n! failed, then passed alone: ${failed.join(", ")}`);
  const passed = first.tally.passed + first.tally.failed;
  return { tally: { ...first.tally, passed, failed: 0 }, millis, output };
}

/**
 * `bun test` puts the name of a file above what it says of it. None where something has not run at all,
 * as in a suite that was ended or a file that did not load: to ask the others again would hide that.
 */
function filesThatFailed(output: string): readonly string[] {
  const isWhole = /^Ran \d+ tests? across/m.test(output) && !/^ *\d+ errors?$/m.test(output);
  if (!isWhole) return [];
  const failed = new Set<string>();
  let file = "";
  for (const line of output.split("\n")) {
    file = /^(\S+\.test\.tsx?):$/.exec(line)?.[1] ?? file;
    if (line.startsWith("(fail)") && file !== "") failed.add(file);
  }
  return [...failed];
}

async function runFiles(suite: Suite, env: Record<string, string | undefined>): Promise<Outcome> {
  const started = performance.now();
  const paths = suite.paths.map((path) => `./${path}`);
  const child = Bun.spawn(
    [
      ...[...bun, "test", "--only-failures", ...PATIENCE],
      ...[`--parallel=${suite.lanes}`, ...SIDE_BY_SIDE, ...paths],
    ],
    { cwd: root, env, stdout: "pipe", stderr: "pipe" },
  );
  const limit = setTimeout(() => child.kill("SIGKILL"), suite.limit * 1000);
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  const exitCode = await child.exited;
  clearTimeout(limit);
  const millis = performance.now() - started;
  const output = `${stdout}${stderr}`;
  const tally = tallyOf(output);
  if (exitCode !== 0 && tally.failed === 0) tally.failed = 1;
  const late =
    millis >= suite.limit * 1000 ? `\n${suite.name}: over ${suite.limit} s, ended\n` : "";
  return { tally, millis, output: output + late };
}

/** The one binary: it starts in a fifth of the time of the source, and there are hundreds of starts. */
function builtProgram(): string {
  const folder = mkdtempSync(join(tmpdir(), "nl-built-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const program = join(folder, "nl");
  const { exitCode, stderr } = Bun.spawnSync([...bun, "scripts/build.ts", program], { cwd: root });
  if (exitCode !== 0) console.log(`nl could not be built: ${stderr}`);
  return program;
}

/** The closing lines of `bun test`: ` 9 pass`, ` 1 skip`, ` 0 fail`. */
function tallyOf(output: string): Tally {
  const count = (word: string) =>
    Number(new RegExp(`^ *(\\d+) ${word}$`, "m").exec(output)?.[1] ?? 0);
  return { passed: count("pass"), failed: count("fail"), skipped: count("skip") };
}

type Missing = { readonly name: string; readonly why: string };

function missingRequirements(): readonly Missing[] {
  const found: Missing[] = [];
  if (!dockerHasImage()) found.push({ name: "docker", why: "no Docker with alpine:latest" });
  if (Bun.which("docker-registry") === null) {
    found.push({ name: "registry", why: "no docker-registry" });
  }
  if (Bun.which("bwrap") === null) found.push({ name: "bubblewrap", why: "no bwrap" });
  if (Bun.which("tmux") === null) found.push({ name: "tmux", why: "no tmux" });
  if (Bun.which("prometheus") === null) found.push({ name: "prometheus", why: "no prometheus" });
  if (Bun.which("chromium") === null) found.push({ name: "chromium", why: "no chromium" });
  if (Bun.which("strace") === null) found.push({ name: "strace", why: "no strace" });
  if (Bun.which("pasta") === null) found.push({ name: "pasta", why: "no pasta (passt)" });
  if (process.getuid?.() !== 0) found.push({ name: "root", why: "not root" });
  return found;
}

function dockerHasImage(): boolean {
  if (!existsSync("/var/run/docker.sock") || Bun.which("docker") === null) return false;
  return Bun.spawnSync(["docker", "image", "inspect", "alpine:latest"]).exitCode === 0;
}

function reportMissing(): void {
  const list = missing.map(({ name, why }) => `${name} (${why})`).join(", ");
  console.log(`${isCi ? "✗" : "!"} skipping the tests that need: ${list}`);
  if (isCi) total.failed += missing.length;
}
