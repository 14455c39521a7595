import { realpathSync } from "node:fs";
import { posix } from "node:path";
import { OWN_ETC_FILES } from "../../model/node/etc-paths.ts";
import { etcFiles, isWithin } from "../drivers/process/node-files.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";

const PATHS_MAX = 64;
/** Jobs cannot change the node's files in these directories, so following links there is safe. */
const SYSTEM_PATH = /(?<![\w./-])\/(?:etc|usr)\/[^\s:'"`‘’(),]+/g;

/**
 * A hint if a path in these error messages leads to a file in the node's /etc that the process
 * sandbox lacks. It does not quote the path, because other users may read the hint but not the output.
 */
export function etcHint(
  sandbox: Pick<TaskLaunch, "mounts" | "etcPaths">,
  errors: readonly string[],
): string {
  const named = errors.flatMap((line) => line.match(SYSTEM_PATH) ?? []).slice(-PATHS_MAX);
  if (named.length === 0) return "";
  const present = [
    ...OWN_ETC_FILES,
    ...etcFiles(sandbox),
    ...sandbox.mounts.map(({ target }) => target),
  ];
  const isAbsent = (path: string): boolean =>
    path.startsWith("/etc/") && !present.some((outer) => isWithin(path, outer));
  return named.flatMap(pathsOnNode).some(isAbsent)
    ? "the sandbox has only a part of the node's /etc: use --here, or add the missing file with " +
        "nl agent --sandbox-etc PATH"
    : "";
}

/** The path and the file that it leads to, or nothing if the node has no such file either. */
function pathsOnNode(named: string): readonly string[] {
  const path = posix.normalize(named);
  try {
    return /^\/(?:etc|usr)\//.test(path) ? [path, realpathSync(path)] : [];
  } catch {
    return [];
  }
}
