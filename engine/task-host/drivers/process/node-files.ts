import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { CgroupPaths } from "../../usage/cgroup-usage.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";

/** What a process sandbox has of the node's /etc and /sys. */
export type NodeFiles = {
  readonly mounts: readonly Mount[];
  /** Links into /usr. Programs read the name of the time zone from one. */
  readonly links: readonly Link[];
};

type Link = Pick<Mount, "source" | "target">;

type Launch = Pick<TaskLaunch, "mounts" | "etcPaths" | "cgroup">;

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

/** Checked at each start, so a new package needs no restart. */
export function nodeFiles(launch: Launch): NodeFiles {
  const files = etcFiles(launch).map((target) => ({ source: realpathSync(target), target }));
  const topology = TOPOLOGY.filter(existsSync).map((path) => ({ source: path, target: path }));
  const bound = [...files.filter((file) => !isLink(file)), ...topology, ...cpuLimit(launch.cgroup)];
  return {
    mounts: bound.map((file) => ({ ...file, readOnly: true })),
    links: files.filter(isLink),
  };
}

/** The paths of the node's /etc that exist in the sandbox. None is inside another. */
export function etcFiles({ mounts, etcPaths = [] }: Launch): readonly string[] {
  const targets = mounts.map(({ target }) => resolve("/", target));
  // A read-only directory of the node would leave the job's own mount without a mount point.
  const optional = [...PACKAGE_FILES.flatMap(expand), ...etcPaths].filter(
    (path) => !targets.some((target) => isWithin(target, path)),
  );
  const paths = [...new Set([...SYSTEM_FILES, ...optional])].filter(existsSync);
  return paths.filter(
    (path) =>
      !targets.some((target) => isWithin(path, target)) &&
      !paths.some((other) => other !== path && isWithin(path, other)),
  );
}

export const isWithin = (path: string, directory: string): boolean =>
  `${path}/`.startsWith(`${directory}/`);

/** A directory is mounted instead: its link would redirect a job's mount point to the node. */
const isLink = ({ source, target }: Link): boolean =>
  source.startsWith("/usr/") && dirname(target) === "/etc" && statSync(source).isFile();

function expand(pattern: string): readonly string[] {
  const descend = (directories: readonly string[], name: string): readonly string[] =>
    directories.flatMap((parent) => matchingNames(parent, name).map((one) => join(parent, one)));
  return pattern.split("/").reduce(descend, ["/etc"]);
}

function matchingNames(directory: string, name: string): readonly string[] {
  if (!name.endsWith("*")) return [name];
  try {
    return readdirSync(directory).filter((one) => one.startsWith(name.slice(0, -1)));
  } catch {
    // The package is not installed.
    return [];
  }
}

/**
 * The task's own cgroup, for its CPU limit. The memory limit is hidden, because Java and Node would
 * restrict their heaps to a fraction of what the job requested.
 */
function cpuLimit(cgroup: CgroupPaths | undefined): readonly Link[] {
  if (cgroup === undefined) return [];
  if (cgroup.kind === "v1") return [{ source: cgroup.cpu, target: `${CGROUP}/cpu` }];
  const hidden = ["memory.max"].filter((name) => existsSync(join(cgroup.directory, name)));
  return [
    { source: cgroup.directory, target: CGROUP },
    ...hidden.map((name) => ({ source: "/dev/null", target: join(CGROUP, name) })),
  ];
}
