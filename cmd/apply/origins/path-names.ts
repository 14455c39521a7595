import { statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { realPath, typedPath } from "../../cli/input/typed-path.ts";
import type { World } from "../../cli/world.ts";
import { commonDirectory, isRepositoryRoot } from "../../uploads/git-repository.ts";
import { remoteNames } from "./remote-names.ts";

/** The names under which a file or directory may be stored as an origin (ADR-0190). */
export type PathNames = {
  /** The best one first. Empty if it has no lasting name. */
  readonly all: readonly string[];
  /** The names of the repository that it is in. */
  readonly repositories: readonly string[];
};

const NO_NAMES: PathNames = { all: [], repositories: [] };

/** What stands for an open file of a process. */
const DESCRIPTOR = /^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/;

/** Standard input and pipes have no names. */
export function inputNames(file: string, env: World["env"]): PathNames {
  const isFile = file !== "-" && !DESCRIPTOR.test(file) && orNull(() => statSync(file).isFile());
  return isFile ? fileNames(file, env) : NO_NAMES;
}

/** The file may have been deleted. A link comes before its target, as its directory lists it. */
export function fileNames(file: string, env: World["env"]): PathNames {
  const inDirectory = (path: string): PathNames => {
    const { all, repositories } = directoryNames(dirname(path), env);
    return { all: all.map((name) => join(name, basename(path))), repositories };
  };
  const own = inDirectory(file);
  const real = realPath(file);
  if (real === null || own.all.includes(real)) return own;
  return { ...own, all: [...own.all, ...inDirectory(real).all] };
}

export function directoryNames(directory: string, env: World["env"]): PathNames {
  const real = realPath(directory);
  if (real === null) return NO_NAMES;
  const typed = typedPath(env, directory);
  const paths = realPath(typed) === real ? [typed, real] : [real];
  const root = repositoryRoot(real);
  if (root === null) return { all: paths, repositories: [] };
  const shared = sharedNames(root);
  const all = [...shared.map((name) => join(name, relative(root, real))), ...paths];
  return { all, repositories: [...shared, root] };
}

function repositoryRoot(directory: string): string | null {
  if (isRepositoryRoot(directory)) return directory;
  return directory === dirname(directory) ? null : repositoryRoot(dirname(directory));
}

/** What a checkout has in common with others: its remotes, and the main one of its worktrees. */
function sharedNames(root: string): readonly string[] {
  const gitDirectory = commonDirectory(root);
  const real = realPath(gitDirectory) ?? gitDirectory;
  const main = basename(real) === ".git" ? dirname(real) : real;
  return [...remoteNames(main, gitDirectory), ...(main === root ? [] : [main])];
}
