import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { orNull } from "../../engine/lib/result.ts";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";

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

/** The paths that differ from the last commit. Null without git. */
export const uncommittedPaths = (): readonly string[] | null => changedSince("HEAD");

/** Null without git. */
export const lastCommit = (): string | null => git(ROOT, "rev-parse", "HEAD")?.trim() ?? null;

/**
 * The paths in which the working tree differs from a commit, including new and deleted ones. Null
 * if git does not know the commit.
 */
export function changedSince(commit: string, root: string = ROOT): readonly string[] | null {
  const tracked = git(root, "diff", "--name-only", "-z", "--no-renames", commit, "--");
  const untracked = git(root, "ls-files", "-z", "--others", "--exclude-standard");
  if (tracked === null || untracked === null) return null;
  return `${tracked}${untracked}`.split("\0").slice(0, -1);
}

/** The version in package.json: of a commit, or with null of the working tree. Null if unknown. */
export function versionAt(commit: string | null, root: string = ROOT): string | null {
  const text =
    commit === null
      ? orNull(() => readFileSync(join(root, "package.json"), "utf8"))
      : git(root, "show", `${commit}:package.json`);
  const manifest = tryParseJson(text ?? "");
  return isMapping(manifest) && typeof manifest["version"] === "string"
    ? manifest["version"]
    : null;
}

function git(root: string, ...words: readonly string[]): string | null {
  if (Bun.which("git") === null) return null;
  const { success, stdout } = Bun.spawnSync(["git", ...words], { cwd: root });
  return success ? stdout.toString() : null;
}
