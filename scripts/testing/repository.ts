import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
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

/** Installed and built files, and those of git. */
const NOT_OF_PROJECT = ["node_modules", "dist", ".bun", ".git"];

/** A path that outlasts the run, and that git ignores. */
export const resultPath = (name: string): string => join(ROOT, "dist/test-results", name);

/** A path in a new directory. The process must call `removeTemporaryPaths` before it exits. */
export function temporaryPath(name: string): string {
  temporaryDirectory ??= mkdtempSync(join(tmpdir(), "nl-test-"));
  const directory = join(temporaryDirectory, String(temporaryCount++));
  mkdirSync(directory);
  return join(directory, name);
}

export function removeTemporaryPaths(): void {
  if (temporaryDirectory !== undefined)
    rmSync(temporaryDirectory, { recursive: true, force: true });
  temporaryDirectory = undefined;
}

/** Every file that belongs to the project, also in a copy without git. */
export function repositoryFiles(root: string = ROOT): readonly string[] {
  return readdirSync(root, { withFileTypes: true })
    .filter(({ name }) => !NOT_OF_PROJECT.includes(name))
    .flatMap((entry) =>
      entry.isDirectory()
        ? [...new Bun.Glob(`${entry.name}/**`).scanSync({ cwd: root, dot: true })]
        : entry.name,
    )
    .sort();
}

/** The paths that differ from the last commit, including new and deleted ones. Null without git. */
export function uncommittedPaths(): readonly string[] | null {
  const status = git("status", "--porcelain", "-z", "--no-renames", "--untracked-files=all");
  return status === null
    ? null
    : status
        .split("\0")
        .slice(0, -1)
        .map((entry) => entry.slice(3));
}

/** Null without git. */
export const lastCommit = (): string | null => git("rev-parse", "HEAD")?.trim() ?? null;

/** The paths in which the last commit differs from this one. Null if git does not know it. */
export function changedSince(commit: string): readonly string[] | null {
  const names = git("diff", "--name-only", "-z", "--no-renames", commit, "HEAD", "--");
  return names?.split("\0").slice(0, -1) ?? null;
}

function git(...words: readonly string[]): string | null {
  if (Bun.which("git") === null) return null;
  const { success, stdout } = Bun.spawnSync(["git", ...words], { cwd: ROOT });
  return success ? stdout.toString() : null;
}
