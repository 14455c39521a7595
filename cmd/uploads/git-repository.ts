import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import type { World } from "../cli/world.ts";
import { type IgnoreRules, parseIgnoreRules } from "./ignore-rules.ts";
import { readSmallFile } from "./read-small-file.ts";

/** What applies to a whole working tree, besides its .gitignore files. */
export type Repository = {
  /** From core.excludesFile and .git/info/exclude. */
  readonly rules: readonly IgnoreRules[];
  readonly ignoreCase: boolean;
  /**
   * Absolute paths of tracked files and of their directories: ignore rules do not apply to them.
   * Empty if git is missing or rejects the repository.
   */
  readonly tracked: ReadonlySet<string>;
};

export const isRepositoryRoot = (directory: string): boolean => existsSync(join(directory, ".git"));

/** `root` has a trailing slash. Outside a repository only the user's global rules are found. */
export function readRepository(root: string, env: World["env"]): Repository {
  const setting = (...words: readonly string[]) => git(root, ["config", ...words], env)?.trim();
  const configHome = env["XDG_CONFIG_HOME"] || join(env["HOME"] ?? "/", ".config");
  const global = setting("--path", "core.excludesFile") ?? join(configHome, "git", "ignore");
  const ignoreCase = setting("--bool", "core.ignoreCase") === "true";
  const files = [resolve(root, global), join(commonDirectory(root), "info", "exclude")];
  return {
    rules: files.flatMap((file) => parseIgnoreRules(readSmallFile(file), root, ignoreCase)),
    ignoreCase,
    tracked: isRepositoryRoot(root) ? trackedPaths(root, env) : new Set(),
  };
}

/** In a submodule or a linked worktree, .git is a file that points to the directory. */
export function commonDirectory(root: string): string {
  const [, linked = ".git"] = /^gitdir: (.+)/.exec(readSmallFile(join(root, ".git"))) ?? [];
  return resolve(root, linked, readSmallFile(resolve(root, linked, "commondir")).trim());
}

function trackedPaths(root: string, env: World["env"]): ReadonlySet<string> {
  const listed = git(root, ["-c", "core.fsmonitor=", "ls-files", "-z", "--cached"], env) ?? "";
  const paths = new Set<string>();
  for (const name of listed.split("\0")) {
    for (let end = name.length; end > 0; end = name.lastIndexOf("/", end - 1)) {
      paths.add(root + name.slice(0, end));
    }
  }
  return paths;
}

function git(directory: string, words: readonly string[], inherited: World["env"]): string | null {
  // In a git hook these describe the repository of the hook.
  const { GIT_DIR: _, GIT_WORK_TREE: __, GIT_INDEX_FILE: ___, ...env } = inherited;
  const options = { cwd: directory, env, stderr: "ignore" } as const;
  const done = orNull(() => Bun.spawnSync(["git", ...words], options)); // Null if not installed.
  return done?.success ? done.stdout.toString() : null;
}
