import { lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { orNull } from "../../../lib/result.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { cpuLimit, isCopied, isWithin, nodeFiles } from "./node-files.ts";
import { ownSystemFiles } from "./system-files.ts";
import { PACKAGE_STORES } from "./system-path.ts";

/** One read-only path of a sandbox. The source of a bind is a real path. */
export type SystemEntry = { readonly target: string } & (
  | { readonly kind: "bind"; readonly source: string; readonly isDirectory: boolean }
  | { readonly kind: "link" | "copy"; readonly source: string }
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "empty directory" }
);

/** Links into /usr on most systems, and real directories on others. */
const MERGED = ["/bin", "/sbin", "/lib", "/lib32", "/lib64"];

/** Scanning /etc takes longer than the rest of a start. A change of /etc itself shows at once. */
const SCAN_AGE_MILLIS_MAX = 1000;
/** Beyond this, all scans are forgotten. */
const SCANS_MAX = 64;

const scans = new Map<string, { readonly at: number; readonly entries: readonly SystemEntry[] }>();

/** The programs, /etc and /sys of a sandbox, in the order in which they are created. */
export function systemLayout(launch: TaskLaunch): readonly SystemEntry[] {
  const own = Object.entries(ownSystemFiles(launch));
  const entries = nodeEntries(launch);
  return [
    ...entries,
    ...(launch.hiddenPaths ?? []).flatMap((path) => coverOf(path, entries)),
    ...cpuLimit(launch.cgroup).map(({ source, target }) => bindOf(source, target)),
    ...own.map(([name, text]): SystemEntry => ({ kind: "text", target: `/etc/${name}`, text })),
  ];
}

/** What a sandbox has of the node's own files. */
export function nodeEntries(launch: TaskLaunch): readonly SystemEntry[] {
  const targets = launch.mounts.map(({ target }) => target);
  const key = JSON.stringify([statSync("/etc").mtimeMs, launch.etcPaths, targets]);
  const [known, at] = [scans.get(key), performance.now()];
  if (known !== undefined && at - known.at < SCAN_AGE_MILLIS_MAX) return known.entries;
  if (scans.size >= SCANS_MAX) scans.clear();
  const entries = scan(launch);
  scans.set(key, { at, entries });
  return entries;
}

function scan(launch: TaskLaunch): readonly SystemEntry[] {
  const { mounts, links } = nodeFiles(launch);
  return [
    ...["/usr", ...PACKAGE_STORES].map((path) => bindOf(path, path)),
    ...MERGED.flatMap(mergedDirectory),
    ...mounts.map(
      (one): SystemEntry =>
        isCopied(one, launch) ? { ...one, kind: "copy" } : bindOf(one.source, one.target),
    ),
    ...links.map((link): SystemEntry => ({ ...link, kind: "link" })),
  ];
}

/** Nothing covers a path that has been deleted since it was found. /dev/null cannot be opened there. */
function coverOf(target: string, entries: readonly SystemEntry[]): readonly SystemEntry[] {
  const outer = entries.find((entry) => isWithin(target, entry.target));
  if (outer?.kind !== "bind") return [];
  const source = `${outer.source}${target.slice(outer.target.length)}`;
  // Null for a mount that nl may not examine.
  const found = orNull(() => lstatSync(source, { throwIfNoEntry: false }));
  if (found === undefined || found?.isSymbolicLink()) return [];
  const isDirectory = found?.isDirectory() ?? true;
  return [isDirectory ? { kind: "empty directory", target } : bindOf("/dev/null", target)];
}

function mergedDirectory(target: string): readonly SystemEntry[] {
  const found = lstatSync(target, { throwIfNoEntry: false });
  if (found === undefined) return [];
  if (!found.isSymbolicLink()) return [bindOf(target, target)];
  return [{ kind: "link", source: readlinkSync(target), target }];
}

const bindOf = (source: string, target: string): SystemEntry => ({
  kind: "bind",
  source: realpathSync(source),
  target,
  isDirectory: statSync(source).isDirectory(),
});
