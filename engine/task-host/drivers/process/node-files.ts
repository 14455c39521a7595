import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orNull } from "../../../lib/result.ts";
import type { CgroupPaths } from "../../usage/cgroup-usage.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";

/** What a process sandbox has of the node's /etc and /sys. */
export type NodeFiles = {
  readonly mounts: readonly Mount[];
  /** Links into /usr. Programs read the name of the time zone from one. */
  readonly links: readonly Link[];
};

type Link = Pick<Mount, "source" | "target">;

type Launch = Pick<TaskLaunch, "mounts" | "etcPaths">;

/** What every program needs to find libraries, time zones, services and certificates. */
export const SYSTEM_FILES: readonly string[] = [
  ...["/etc/alternatives", "/etc/ld.so.cache", "/etc/ld.so.conf", "/etc/ld.so.conf.d"],
  ...["/etc/localtime", "/etc/timezone", "/etc/protocols", "/etc/services"],
  ...["/etc/ssl", "/etc/pki", "/etc/ca-certificates"],
];

/**
 * The parts of installed packages that distributions keep in /etc. A final `*` in a name matches a
 * version. Files that commonly hold credentials are excluded, such as pip.conf, npmrc, gitconfig and
 * Maven's settings.xml.
 */
const PACKAGE_FILES = [
  ...["os-release", "debian_version", "mime.types", "crypto-policies", "gnutls"],
  ...["java", "java-*", "maven/m2.conf", "maven/logging", "m2.conf", "mono"],
  ...["R", "octave", "python3.*", "matplotlibrc", "php/*/cli", "php/*/mods-available"],
  ...["php.ini", "php.d", "openmpi", "OpenCL", "fonts", "ImageMagick-*", "ghostscript"],
  ...["papersize", "texmf", "groff", "xml", "libreoffice", "chromium.d"],
];

/** The processors and their memory topology, from which runtimes size their thread pools. */
const TOPOLOGY = ["/sys/devices/system/cpu", "/sys/devices/system/node"];
const CGROUP = "/sys/fs/cgroup";

/** A copy counts as the task's memory. */
const COPIED_BYTES_MAX = 80 * 1024;

export function nodeFiles(launch: Launch): NodeFiles {
  const files = etcFiles(launch).map((target) => ({ source: realpathSync(target), target }));
  const topology = TOPOLOGY.filter(existsSync).map((path) => ({ source: path, target: path }));
  const bound = [...files.filter((file) => !isLink(file)), ...topology];
  return {
    mounts: bound.map((file) => ({ ...file, readOnly: true })),
    links: files.filter(isLink),
  };
}

/** The paths of the node's /etc that exist in the sandbox. None is inside another. */
function etcFiles({ mounts, etcPaths = [] }: Launch): readonly string[] {
  const targets = mounts.map(({ target }) => resolve("/", target));
  // A read-only directory of the node would leave the job's own mount without a mount point.
  const names = namesIn("/etc");
  const optional = [...PACKAGE_FILES.flatMap((one) => expand(one, names)), ...etcPaths].filter(
    (path) => !targets.some((target) => isWithin(target, path)),
  );
  const paths = [...new Set([...SYSTEM_FILES, ...optional])].filter(existsSync);
  return paths.filter(
    (path) =>
      !targets.some((target) => isWithin(path, target)) &&
      !paths.some((other) => other !== path && isWithin(path, other)),
  );
}

/**
 * Whether it is a small file that everyone may read and nobody executes. What the node's settings
 * add stays a mount, so that a running task sees it change.
 */
export function isCopied({ source, target }: Mount, { etcPaths = [] }: Launch): boolean {
  if (!target.startsWith("/etc/") || etcPaths.includes(target)) return false;
  const stats = statSync(source);
  return stats.isFile() && (stats.mode & 0o777) === 0o644 && stats.size <= COPIED_BYTES_MAX;
}

export const isWithin = (path: string, directory: string): boolean =>
  path.startsWith(directory) && (path[directory.length] ?? "/") === "/";

/** A directory is mounted instead: its link would redirect a job's mount point to the node. */
const isLink = ({ source, target }: Link): boolean =>
  source.startsWith("/usr/") && dirname(target) === "/etc" && statSync(source).isFile();

/** `etcNames` are the entries of /etc, which rule out most patterns without a system call. */
function expand(pattern: string, etcNames: readonly string[]): readonly string[] {
  const descend = (directories: readonly string[], name: string): readonly string[] =>
    directories.flatMap((parent) =>
      (parent === "/etc" ? etcNames : namesIn(parent))
        .filter((one) => (name.endsWith("*") ? one.startsWith(name.slice(0, -1)) : one === name))
        .map((one) => join(parent, one)),
    );
  return pattern.split("/").reduce(descend, ["/etc"]);
}

const namesIn = (directory: string): readonly string[] =>
  orNull(() => readdirSync(directory)) ?? [];

/**
 * The task's own cgroup, for its CPU limit. The memory limit is hidden, because Java and Node would
 * restrict their heaps to a fraction of what the job requested.
 */
export function cpuLimit(cgroup: CgroupPaths | undefined): readonly Link[] {
  if (cgroup === undefined) return [];
  if (cgroup.kind === "v1") return [{ source: cgroup.cpu, target: `${CGROUP}/cpu` }];
  const hidden = ["memory.max"].filter((name) => existsSync(join(cgroup.directory, name)));
  return [
    { source: cgroup.directory, target: CGROUP },
    ...hidden.map((name) => ({ source: "/dev/null", target: join(CGROUP, name) })),
  ];
}
