import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const ROOT = join(import.meta.dir, "../..");

/** The pinned Bun, with the settings that `scripts/bun` gives it. */
export const BUN: readonly string[] = [
  process.execPath,
  `--config=${join(ROOT, "bunfig.toml")}`,
  "--no-env-file",
];

let temporaryDirectory: string | undefined;
let temporaryCount = 0;

/** A path that outlasts the run, and that git ignores. */
export function resultPath(name: string): string {
  mkdirSync(join(ROOT, "dist/test-results"), { recursive: true });
  return join(ROOT, "dist/test-results", name);
}

/** A path in a new directory, which is deleted when this process exits. */
export function temporaryPath(name: string): string {
  if (temporaryDirectory === undefined) {
    const created = mkdtempSync(join(tmpdir(), "nl-test-"));
    process.on("exit", () => rmSync(created, { recursive: true, force: true }));
    temporaryDirectory = created;
  }
  const directory = join(temporaryDirectory, String(temporaryCount++));
  mkdirSync(directory);
  return join(directory, name);
}

/** Every file that belongs to the project, also in a copy without git. */
export function repositoryFiles(root: string = ROOT): readonly string[] {
  return ["*", "{cmd,engine,proto,scripts,tests,tui}/**"]
    .flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(root)])
    .sort();
}

/** The paths that differ from the last commit, including new and deleted ones. Null without git. */
export function uncommittedPaths(root: string = ROOT): readonly string[] | null {
  const status = git(root, "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all");
  return status === null
    ? null
    : status
        .split("\0")
        .slice(0, -1)
        .map((entry) => entry.slice(3));
}

/** Null if the files differ from the last commit, or without git. */
export function cleanCommit(root: string = ROOT): string | null {
  return uncommittedPaths(root)?.length === 0
    ? (git(root, "rev-parse", "HEAD")?.trim() ?? null)
    : null;
}

function git(cwd: string, ...words: readonly string[]): string | null {
  if (Bun.which("git") === null) return null;
  const { success, stdout } = Bun.spawnSync(["git", ...words], { cwd });
  return success ? stdout.toString() : null;
}
