import { constants, lstat, open, readlink, realpath } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { cleanLine } from "../../lib/clean-text.ts";
import { OUTSIDE_SANDBOX } from "../../model/redacted.ts";
import type { Mount, TaskLaunch } from "../drivers/task-driver.ts";

/** What a task saw of the node's files. */
export type SandboxView = Pick<TaskLaunch, "spec" | "mounts" | "uid" | "etcPaths">;

/** Where a path of the task leads. */
type Resolved =
  | { readonly kind: "outside"; readonly path: string; readonly isLinked: boolean }
  | { readonly kind: "mounted"; readonly mount: Mount; readonly names: readonly string[] };

const PATHS_MAX = 64;
/** Linux gives up on a path after as many. */
const LINKS_MAX = 40;
/** Linux reads as much of a script. */
const FIRST_LINE_BYTES = 256;
const PATH_QUOTED_MAX = 200;

/** How shells and init processes name a script whose interpreter is missing. */
const NOT_EXECUTED =
  /(?<![^\s:])([^\s:]+)(?: failed: No such file|: (?:not found|cannot execute|\S+: bad interpreter))/;

/**
 * A hint if a path in these error messages, or the interpreter of such a script, leads out of the
 * job's mounts. Otherwise empty.
 */
export async function linkHint(sandbox: SandboxView, errors: readonly string[]): Promise<string> {
  if (sandbox.mounts.length === 0) return "";
  const words = errors.toReversed().flatMap((line) => line.match(/[^\s:'"`‘’(),]+/g) ?? []);
  const notExecuted = new Set(errors.map((line) => NOT_EXECUTED.exec(line)?.[1]));
  const paths = [...new Set(words)].flatMap((word) =>
    pathsOf(sandbox, word).map((path) => ({ word, path })),
  );
  for (const { word, path } of paths.slice(0, PATHS_MAX)) {
    const problem = await linkProblem(sandbox, path, notExecuted.has(word));
    if (problem !== "") return `${printable(word)} ${problem}`;
  }
  return "";
}

/** An interpreter that is no link may be part of the sandbox, unless the script could not run. */
async function linkProblem(
  sandbox: SandboxView,
  path: string,
  isNotExecuted: boolean,
): Promise<string> {
  const found = await resolveAsTask(sandbox, path);
  if (found === null) return "";
  if (found.kind === "outside")
    return `links to ${printable(found.path)}, which is ${OUTSIDE_SANDBOX}`;
  const interpreter = await interpreterOf(found, sandbox.uid).catch(() => null);
  if (interpreter === null) return "";
  const target = await resolveAsTask(sandbox, resolve("/", sandbox.spec.workdir, interpreter));
  if (target?.kind !== "outside") return "";
  const needs = `needs ${printable(interpreter)}, which`;
  if (target.isLinked) return `${needs} links to ${printable(target.path)}, ${OUTSIDE_SANDBOX}`;
  return isNotExecuted ? `${needs} is ${OUTSIDE_SANDBOX}` : "";
}

const printable = (path: string): string => cleanLine(path).slice(0, PATH_QUOTED_MAX);

/** A word without a slash may be a command, as in `#!/usr/bin/env python`. */
function pathsOf(sandbox: SandboxView, word: string): readonly string[] {
  const { workdir, env } = sandbox.spec;
  const searched = word.includes("/") ? [] : (env["PATH"]?.split(":") ?? []);
  const paths = ["", ...searched].map((directory) => resolve("/", workdir, directory, word));
  return paths.filter((path) => mountOf(sandbox, path) !== undefined);
}

/** Nested mounts come last. */
const mountOf = ({ mounts }: SandboxView, path: string): Mount | undefined =>
  mounts.findLast(({ target }) => `${path}/`.startsWith(`${target}/`));

/** Null if the path does not exist, or is closed to the task. */
async function resolveAsTask(sandbox: SandboxView, start: string): Promise<Resolved | null> {
  let path = start;
  for (let links = 0; links < LINKS_MAX; links++) {
    const mount = mountOf(sandbox, path);
    if (mount === undefined) return { kind: "outside", path, isLinked: links > 0 };
    const names = path.slice(mount.target.length).split("/").filter(Boolean);
    const next = await afterFirstLink(mount, names, sandbox.uid).catch(() => null);
    if (next === null) return null;
    if (next === "") return { kind: "mounted", mount, names };
    path = next;
  }
  return null;
}

/**
 * The path with its first link replaced by the link's target; empty if it has none. The task host may
 * be root, so it follows no link on the node and enters no directory that is closed to the task.
 */
async function afterFirstLink(
  { source, target }: Mount,
  names: readonly string[],
  uid: number,
): Promise<string | null> {
  for (let depth = 0; depth <= names.length; depth++) {
    const inside = join(...names.slice(0, depth));
    const found = await lstat(join(source, inside));
    if (found.isSymbolicLink()) {
      const link = await readlink(join(source, inside));
      return resolve(dirname(join(target, inside)), link, ...names.slice(depth));
    }
    if (!found.isDirectory()) return depth === names.length && found.isFile() ? "" : null;
    if (found.uid !== uid && (found.mode & 0o001) === 0) return null;
  }
  return null;
}

/** The program in the `#!` line of a file that the task can read, or null. */
async function interpreterOf(
  { mount, names }: Extract<Resolved, { kind: "mounted" }>,
  uid: number,
): Promise<string | null> {
  const path = join(await realpath(mount.source), ...names);
  await using file = await open(path, constants.O_NOFOLLOW | constants.O_NONBLOCK);
  // Another job may have replaced a directory of a shared volume with a link since it was checked.
  if ((await readlink(`/proc/self/fd/${file.fd}`)) !== path) return null;
  const found = await file.stat();
  if (!found.isFile() || (found.uid !== uid && (found.mode & 0o004) === 0)) return null;
  const { buffer, bytesRead } = await file.read(Buffer.alloc(FIRST_LINE_BYTES));
  return /^#![ \t]*(\S+)/.exec(buffer.toString("utf8", 0, bytesRead))?.[1] ?? null;
}
