import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { intendedBreaks } from "../tests/surface/intended-breaks.ts";
import { BRIEF_RUN_SETTINGS } from "./brief-run.ts";
import { parseWords, reject } from "./command-line.ts";

/**
 * The static checks: format, lint, types, dead code and generated code. `--changed FILE…` instead
 * formats and lints these files, and checks the types and any change in `proto`.
 */

const root = join(import.meta.dir, "..");
const bin = (name: string) => join(root, "node_modules/.bin", name);
const bun = process.execPath;

type Check = { readonly name: string; readonly run: () => string | Promise<string> };

const { values, positionals } = parseWords({
  options: { changed: { type: "boolean", default: false } },
  allowPositionals: true,
});
if (!values.changed && positionals.length > 0) reject("only --changed takes files");

const TYPES: readonly Check[] = [
  { name: "types", run: () => output([bun, "--bun", bin("tsc"), "--noEmit"]) },
  {
    name: "types of the dashboard",
    run: () => output([bun, "--bun", bin("tsc"), "-p", "engine/ui/web"]),
  },
];

const PROTO: readonly Check[] = [
  { name: "generated code is current", run: generatedIsCurrent },
  { name: "the gRPC API is compatible with the last release", run: onlyIntendedBreaks },
];

const ALL: readonly Check[] = [
  { name: "dead code", run: () => output([bun, "--bun", bin("knip"), "--no-progress"]) },
  { name: "format and lint", run: () => output([bun, "--bun", bin("biome"), "check", "."]) },
  ...TYPES,
  ...PROTO,
  { name: "the lock file names no host", run: lockNamesNoHost },
];

const CHANGED: readonly Check[] = [
  { name: "format and lint", run: fixChanged },
  ...TYPES,
  ...(positionals.some((path) => path.startsWith("proto/")) ? PROTO : []),
];

const checks = values.changed ? CHANGED : ALL;
let failed = 0;
const waiting = [...checks];
// Two at a time: some checks use only one core, and all at once would need too much memory.
await Promise.all([checkOn(), checkOn()]);
console.log(`${checks.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);

async function checkOn(): Promise<void> {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const started = performance.now();
    const problem = await next.run();
    const millis = Math.round(performance.now() - started);
    console.log(`${problem === "" ? "✓" : "✗"} ${next.name} (${millis} ms)`);
    if (problem === "") continue;
    failed += 1;
    console.log(problem);
  }
}

/** Empty when the command succeeded, else what it printed. */
async function output(command: readonly string[]): Promise<string> {
  const env = { ...process.env, ...BRIEF_RUN_SETTINGS };
  const child = Bun.spawn([...command], { cwd: root, env, stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  const exitCode = await child.exited;
  return exitCode === 0 ? "" : `${stdout}${stderr}`.trim() || `exit ${exitCode}`;
}

function fixChanged(): string | Promise<string> {
  // Without paths, Biome would rewrite the whole tree.
  if (positionals.length === 0) return "";
  const flags = ["--write", "--no-errors-on-unmatched"];
  return output([bun, "--bun", bin("biome"), "check", ...flags, ...positionals]);
}

async function onlyIntendedBreaks(): Promise<string> {
  const report = await output([
    bin("buf"),
    "breaking",
    "proto",
    "--against",
    "proto/released.binpb",
  ]);
  const found = report === "" ? [] : report.split("\n");
  const intended = intendedBreaks("grpc");
  const names = (line: string, subject: string) => line.endsWith(`Previously present ${subject}.`);
  const unintended = found.filter((line) => !intended.some((subject) => names(line, subject)));
  const stale = intended.filter((subject) => !found.some((line) => names(line, subject)));
  return [
    ...unintended,
    ...stale.map((one) => `tests/surface/breaks.tsv: no such break: ${one}`),
  ].join("\n");
}

async function generatedIsCurrent(): Promise<string> {
  const fresh = mkdtempSync(join(tmpdir(), "nl-generate-"));
  try {
    cpSync(join(root, "proto"), join(fresh, "proto"), { recursive: true });
    rmSync(join(fresh, "proto/gen"), { recursive: true });
    symlinkSync(join(root, "node_modules"), join(fresh, "node_modules"));
    const generated = Bun.spawnSync([bin("buf"), "generate"], { cwd: join(fresh, "proto") });
    if (generated.exitCode !== 0) return generated.stderr.toString();
    const same = await output(["diff", "-r", join(root, "proto/gen"), join(fresh, "proto/gen")]);
    return same === "" ? "" : `${same}\nproto/gen is out of date: bun run generate`;
  } finally {
    rmSync(fresh, { recursive: true, force: true });
  }
}

function lockNamesNoHost(): string {
  const { stdout } = Bun.spawnSync(["grep", "-n", "://", join(root, "bun.lock")]);
  const lines = stdout.toString().trim();
  return lines === "" ? "" : `bun.lock names a host: resolve it on the default registry\n${lines}`;
}
