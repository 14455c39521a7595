import { lstat, readlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { cleanLine } from "../../lib/clean-text.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";

/** What a task saw of the node's files. */
export type SandboxView = Pick<TaskLaunch, "spec" | "mounts" | "uid">;

const PATHS_MAX = 64;
/** Linux gives up on a path after as many. */
const LINKS_MAX = 40;
const PATH_SHOWN_MAX = 200;

/** A hint if a path in these error messages is a symbolic link out of the job's mounts, or empty. */
export async function linkHint(sandbox: SandboxView, errors: readonly string[]): Promise<string> {
  if (sandbox.mounts.length === 0) return "";
  const words = errors.toReversed().flatMap((line) => line.match(/[^\s:'"`‘’(),]+/g) ?? []);
  for (const word of [...new Set(words)].slice(0, PATHS_MAX)) {
    const target = await targetOutside(sandbox, resolve("/", sandbox.spec.workdir, word));
    if (target === null) continue;
    const [from, to] = [word, target].map((path) => cleanLine(path).slice(0, PATH_SHOWN_MAX));
    return `${from} links to ${to}, which is outside the sandbox: use --here, or mount it with --volume`;
  }
  return "";
}

/** Resolves a path as the task did. Null unless a link leads it out of every mount. */
async function targetOutside(sandbox: SandboxView, start: string): Promise<string | null> {
  let path = start;
  for (let links = 0; links < LINKS_MAX; links++) {
    // Nested mounts come last.
    const mount = sandbox.mounts.findLast(({ target }) => `${path}/`.startsWith(`${target}/`));
    if (mount === undefined) return links === 0 ? null : path;
    const next = await afterFirstLink(mount, path, sandbox.uid).catch(() => null);
    if (next === null) return null;
    path = next;
  }
  return null;
}

/**
 * The path with its first link replaced by the link's target; null if it has none. The task host may
 * be root, so it follows no link on the node and enters no directory that is closed to the task.
 */
async function afterFirstLink(
  { source, target }: SandboxView["mounts"][number],
  path: string,
  uid: number,
): Promise<string | null> {
  const names = path.slice(target.length).split("/").filter(Boolean);
  for (let depth = 0; depth <= names.length; depth++) {
    const inside = join(...names.slice(0, depth));
    const found = await lstat(join(source, inside));
    if (found.isSymbolicLink()) {
      const link = await readlink(join(source, inside));
      return resolve(dirname(join(target, inside)), link, ...names.slice(depth));
    }
    if (found.uid !== uid && (found.mode & 0o001) === 0) return null;
  }
  return null;
}
