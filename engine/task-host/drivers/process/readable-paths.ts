import { lstatSync, readdirSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { orNull } from "../../../lib/result.ts";
import { type PathRule, RIGHTS } from "../launcher/landlock.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { isWithin } from "./node-files.ts";
import { nodeEntries, type SystemEntry } from "./system-layout.ts";
import { SYSTEM_PATH } from "./system-path.ts";

/** `key` changes when a rule does, or a file that has one is replaced. */
export type SystemRules = { readonly rules: readonly PathRule[]; readonly key: string };

type Closed = {
  /** Not even the names in them may be read. */
  readonly sealed: readonly string[];
  readonly all: readonly string[];
};

/**
 * A process sandbox has its own copy of these, or lacks them. Here a program would find such a file,
 * and fail to open it.
 */
const MORE_PATHS = [
  ...["passwd", "group", "nsswitch.conf", "hosts", "host.conf", "resolv.conf", "gai.conf"],
  ...["profile", "profile.d", "bash.bashrc", "inputrc", "terminfo", "locale.alias", "magic"],
  ...["perl", "ld.so.preload", "ld-musl-x86_64.path", "ld-musl-aarch64.path"],
]
  .map((name) => `/etc/${name}`)
  .concat("/proc", "/run/systemd/resolve");

const DEVICES: readonly PathRule[] = ["null", "zero", "full", "random", "urandom", "tty"].map(
  (name) => ({ path: `/dev/${name}`, rights: RIGHTS.device }),
);

/** The results expire with the scan from which they come. */
const known = new WeakMap<readonly SystemEntry[], Map<string, SystemRules>>();

/** What a confined task has of its node: the files of a process sandbox, without its hidden paths. */
export function systemRules(launch: TaskLaunch): SystemRules {
  const { sealed = [], hiddenPaths = [] } = launch;
  const entries = nodeEntries(launch);
  const ofScan = known.getOrInsertComputed(entries, () => new Map());
  return ofScan.getOrInsertComputed(JSON.stringify([sealed, hiddenPaths]), () => {
    const own = realPaths([...sealed, ...ownHome()]);
    const closed = { sealed: own, all: [...own, ...realPaths(hiddenPaths)] };
    const sources = entries.flatMap((one) =>
      one.kind === "bind" || one.kind === "copy" ? one.source : [],
    );
    const roots = [...new Set([...sources, ...realPaths(MORE_PATHS)])];
    const found = roots
      .filter((root) => !roots.some((other) => other !== root && isWithin(root, other)))
      .flatMap((root) => rulesBelow(root, closed));
    return { rules: [...found, ...DEVICES], key: Bun.hash(JSON.stringify(found)).toString(36) };
  });
}

/** The home of a system account may be / or /usr/sbin. */
function ownHome(): readonly string[] {
  const home = orNull(homedir) ?? "/";
  const hasPrograms = home === "/" || SYSTEM_PATH.split(":").some((one) => isWithin(one, home));
  return hasPrograms ? [] : [home];
}

const realPaths = (paths: readonly string[]): readonly string[] =>
  paths.flatMap((path) => orNull(() => realpathSync(path)) ?? []);

/** Landlock has no exceptions to a rule, so each sibling of a closed path gets a rule of its own. */
function rulesBelow(path: string, closed: Closed): readonly (PathRule & { inode: number })[] {
  const stats = closed.all.includes(path) ? null : orNull(() => lstatSync(path));
  // The rule of a link's target decides.
  if (stats === null || stats.isSymbolicLink()) return [];
  const ruleOf = (rights: number) => [{ path, rights, inode: stats.ino }];
  if (!stats.isDirectory()) return ruleOf(RIGHTS.readFile);
  const contains = (one: string): boolean => isWithin(one, path);
  if (!closed.all.some(contains)) return ruleOf(RIGHTS.readDirectory);
  const names = orNull(() => readdirSync(path)) ?? [];
  return [
    ...(closed.sealed.some(contains) ? [] : ruleOf(RIGHTS.list)),
    ...names.flatMap((name) => rulesBelow(join(path, name), closed)),
  ];
}
