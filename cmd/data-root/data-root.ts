import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { World } from "../cli/world.ts";

/**
 * The local cluster's directory: --data, NL_DATA_DIR, the XDG data directory, the home directory
 * or /var/lib. Symbolic links are resolved, because its lock and processes are found by this path.
 */
export const dataRoot = (flag: string | undefined, env: World["env"]): string =>
  withoutLinks(resolve(namedRoot(flag, env)));

function namedRoot(flag: string | undefined, env: World["env"]): string {
  const named = flag ?? env["NL_DATA_DIR"];
  const home = env["HOME"];
  if (named !== undefined && named !== "") {
    // No shell expands `~` in quotes or in service files.
    return home !== undefined && /^~(?:\/|$)/.test(named) ? join(home, named.slice(1)) : named;
  }
  const xdg = env["XDG_DATA_HOME"];
  if (xdg !== undefined && xdg !== "") return join(xdg, "nl", "dev");
  if (home !== undefined && home !== "" && existsSync(home)) {
    return join(home, ".local", "share", "nl", "dev");
  }
  return process.getuid?.() === 0 ? "/var/lib/nl/dev" : "/tmp/nl-dev";
}

/** Resolves symbolic links, also in the parents of a path that does not exist yet. */
export function withoutLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  const parent = dirname(path);
  return parent === path ? path : join(withoutLinks(parent), basename(path));
}

/** The path itself, or its closest parent that exists. */
export const nearestExisting = (path: string): string =>
  existsSync(path) || dirname(path) === path ? path : nearestExisting(dirname(path));

/** Abbreviates the home directory as `~`, for display. */
export function forPeople(path: string, env: World["env"]): string {
  const home = env["HOME"] ?? "";
  const start = home === "" ? "" : `${withoutLinks(resolve(home))}/`;
  return start !== "" && path.startsWith(start) ? `~/${path.slice(start.length)}` : path;
}

/** The default for a joining node: next to the local cluster, or inside NL_DATA_DIR if that is set. */
export function joinedDirectory(env: World["env"]): string {
  const root = dataRoot(undefined, env);
  return join(env["NL_DATA_DIR"] ? root : dirname(root), "node");
}
