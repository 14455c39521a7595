import { randomUUID } from "node:crypto";
import { openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isShellName } from "../../../model/variable-name.ts";
import { hasMemoryDirectory, MEMORY_DIRECTORY } from "../../files/memory-directory.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { giveToTask, MARKS, type SandboxEntry, STATUS_FD, SYSTEM_PATH } from "./sandbox.ts";

/** The job's environment, given to the innermost shell as the first of the entry's files. */
const ENVIRONMENT_FD = STATUS_FD + 1;
/** The first file that a sandbox has for itself. */
export const FIRST_SANDBOX_FD = ENVIRONMENT_FD + 1;

/**
 * The innermost step, already as the task's user: goes to the job's directory, takes its environment,
 * says by its process id that the sandbox stands, then becomes the command. A command that is missing
 * ends with 127, one that cannot be executed with 126, as in a shell.
 */
export function mainProgram(launch: TaskLaunch, home: string, before: string): readonly string[] {
  const { entrypoint, command, workdir } = launch.spec;
  const words = [...entrypoint.filter((word) => word !== ""), ...command];
  return ["/bin/sh", "-c", `${before}${GO}${BECOME}`, "nl", workdir || home, ...words];
}

const GO = `
cd "$1" 2>/dev/null || { mkdir -p "$1" && cd "$1"; } 2>/dev/null || {
  echo "the job's workdir $1 does not exist and cannot be created" >&2; exit 1; }
shift
. /proc/self/fd/${ENVIRONMENT_FD}; exec ${ENVIRONMENT_FD}<&-
`;
const BECOME = `echo $$ >&${STATUS_FD}; exec ${STATUS_FD}>&-; exec "$@"`;

/**
 * A first step for `mainProgram` where root has changed the user: ends the start unless the real,
 * effective, saved and file system ids are the wanted ones. `setpriv` reports success for an id that
 * the kernel reads as "leave unchanged".
 */
export const verifyIds = ({ uid, gid }: Pick<TaskLaunch, "uid" | "gid">): string => `
( ids=; while read -r key a b c d; do
    case $key in Uid:|Gid:) ids="$ids$a $b $c $d ";; esac; [ "$key" != Gid: ] || break
  done </proc/self/status
  [ "$ids" = "${`${uid} `.repeat(4)}${`${gid} `.repeat(4)}" ]
) || { echo "the process did not become user ${uid}:${gid}" >&2; exit 1; }
`;

/** The innermost limit on processes, for machines without cgroups: shells spell it differently. */
export const limitProcesses = (count: number): string =>
  `ulimit -u ${count} 2>/dev/null || ulimit -p ${count} 2>/dev/null; `;

/**
 * The job's environment reaches nothing that runs before the command: there it could name libraries to
 * a program of root's. In the arguments everybody on the machine could read it, so it is a file,
 * gone from its directory at once, and in memory: it may hold secrets. Only names that no shell can export
 * do stand there for a moment, and no secret may have one.
 */
export function openEnvironment(launch: TaskLaunch, home: string): number {
  const env = { PATH: SYSTEM_PATH, HOME: home, ...launch.env };
  const given = Object.entries(env).filter(([name]) => !SHELL_OWN.includes(name));
  const lines = given
    .filter(([name]) => isShellName(name))
    .map(([name, value]) => `export ${name}=${quoted(value)}\n`);
  const others = given.filter(([name]) => !isShellName(name));
  if (others.length > 0) {
    const words = others.map(([name, value]) => quoted(`${name}=${value}`)).join(" ");
    // The shell reads this in its own place, so these words come before the command that it becomes.
    lines.push(`set -- /usr/bin/env ${words} "$@"\n`);
  }
  const directory = hasMemoryDirectory() ? MEMORY_DIRECTORY : launch.directory;
  const fd = openContent(join(directory, `nl-${randomUUID()}`), lines.join(""));
  giveToTask(fd, launch);
  return fd;
}

/** One word for a shell. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Of the sandbox's own programs, who pass it on: by its marks they are found from the start. */
export function entryEnvironment({ env }: TaskLaunch): SandboxEntry["env"] {
  const names = Object.keys(env).filter((name) => [...MARKS, ...SHELL_OWN].includes(name));
  const passed = names.map((name) => [name, env[name] ?? ""]);
  return { PATH: SYSTEM_PATH, ...Object.fromEntries(passed) };
}

/** Where sh is bash, a script that sets one of these ends; no program between cares for them. */
const SHELL_OWN: readonly string[] = [
  "UID",
  "EUID",
  "PPID",
  "SHELLOPTS",
  "BASHOPTS",
  "BASH_VERSINFO",
];

/** The file is gone from the directory at once; what has it open can still read it. */
export function openContent(path: string, content: Uint8Array | string): number {
  writeFileSync(path, content, { mode: 0o600, flag: "wx" });
  const fd = openSync(path, "r");
  rmSync(path);
  return fd;
}
