import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { World } from "../cli/world.ts";

/**
 * Where the local cluster lives: --data, NL_DATA_DIR, the XDG data directory, the home, /var/lib. Without
 * the links on the way there: by this name its lock and its processes are found.
 */
export const dataRoot = (flag: string | null, env: World["env"]): string =>
  withoutLinks(resolve(namedRoot(flag, env)));

function namedRoot(flag: string | null, env: World["env"]): string {
  const named = flag ?? env["NL_DATA_DIR"];
  const home = env["HOME"];
  if (named !== undefined && named !== null && named !== "") {
    // In quotes and in files of services no shell has replaced it.
    return home !== undefined && /^~(?:\/|$)/.test(named) ? join(home, named.slice(1)) : named;
  }
  const xdg = env["XDG_DATA_HOME"];
  if (xdg !== undefined && xdg !== "") return join(xdg, "nl", "dev");
  if (home !== undefined && home !== "" && existsSync(home)) {
    return join(home, ".local", "share", "nl", "dev");
  }
  return process.getuid?.() === 0 ? "/var/lib/nl/dev" : "/tmp/nl-dev";
}

/** What does not exist yet will be where the links of its parents lead. */
export function withoutLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  const parent = dirname(path);
  return parent === path ? path : join(withoutLinks(parent), basename(path));
}

/** The same path, shortened for people. */
export function forPeople(path: string, env: World["env"]): string {
  const home = env["HOME"] ?? "";
  const start = home === "" ? "" : `${withoutLinks(resolve(home))}/`;
  return start !== "" && path.startsWith(start) ? `~/${path.slice(start.length)}` : path;
}
