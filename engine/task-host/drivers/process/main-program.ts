import { isShellName } from "../../../model/variable-name.ts";
import { openContent } from "../../libc.ts";
import type { TaskLaunch } from "../task-driver.ts";
import {
  type ElementRequest,
  MARKS,
  type SandboxEntry,
  STATUS_FD,
  SYSTEM_PATH,
} from "./sandbox.ts";

/** The job's environment, passed to the innermost shell as the first extra file descriptor. */
const ENVIRONMENT_FD = STATUS_FD + 1;
/** The first file descriptor that a sandbox can use. */
export const FIRST_SANDBOX_FD = ENVIRONMENT_FD + 1;

/**
 * The innermost step, which runs as the task's user. It changes to the job's directory, loads the
 * environment, writes its pid to signal that the sandbox is ready, then execs the command. As in a
 * shell, a missing command exits with 127 and a non-executable one with 126.
 */
export function mainProgram(launch: TaskLaunch, home: string, before: string): readonly string[] {
  const directory = launch.spec.workdir || home;
  return ["/bin/sh", "-c", `${before}${GO}${BECOME}`, "nl", directory, ...taskCommand(launch)];
}

/** What `mainProgram` and `openEnvironment` would run, for a starter to run instead. */
export function elementRequest(launch: TaskLaunch, home: string, start = home): ElementRequest {
  const directory = launch.spec.workdir || start;
  const env = { PWD: directory, ...environmentOf(launch, home) };
  return { directory, env, command: taskCommand(launch) };
}

const taskCommand = ({ spec }: TaskLaunch): readonly string[] => [
  ...spec.entrypoint.filter((word) => word !== ""),
  ...spec.command,
];

const environmentOf = ({ env }: TaskLaunch, home: string): TaskLaunch["env"] => ({
  PATH: SYSTEM_PATH,
  HOME: home,
  ...env,
});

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
{ ids=; while read -r key a b c d; do
    case $key in Uid:|Gid:) ids="$ids$a $b $c $d ";; esac; [ "$key" != Gid: ] || break
  done </proc/self/status
  [ "$ids" = "${`${uid} `.repeat(4)}${`${gid} `.repeat(4)}" ]
} || { echo "the process did not become user ${uid}:${gid}" >&2; exit 1; }
`;

/** The innermost process limit, for machines without cgroups. The option differs between shells. */
export const limitProcesses = (count: number): string =>
  `ulimit -u ${count} 2>/dev/null || ulimit -p ${count} 2>/dev/null; `;

/**
 * Passes the job's environment in an unlinked in-memory file. Programs that run before the command
 * must not get it, because it could make them load libraries as root. Arguments are visible to all
 * users of the machine, and it may contain secrets. Only variables whose names a shell cannot
 * export appear briefly in arguments, and a secret cannot have such a name.
 */
export function openEnvironment(launch: TaskLaunch, home: string): number {
  const env = environmentOf(launch, home);
  const given = Object.entries(env).filter(([name]) => !SHELL_OWN.includes(name));
  const lines = given
    .filter(([name]) => isShellName(name))
    .map(([name, value]) => `export ${name}=${quoted(value)}\n`);
  const others = given.filter(([name]) => !isShellName(name));
  if (others.length > 0) {
    const words = others.map(([name, value]) => quoted(`${name}=${value}`)).join(" ");
    // env takes a program with = in its path for a variable, and a shell would drop these names.
    const nice = Bun.which("nice", { PATH: SYSTEM_PATH }) ?? "nice";
    lines.push(`case $1 in *=*) set -- ${nice} -n 0 "$@";; esac\n`);
    // The shell sources this file, so these arguments are prepended to the command that it execs.
    lines.push(`set -- /usr/bin/env -- ${words} "$@"\n`);
  }
  return openContent(lines.join(""));
}

/** Quotes a string as one shell word. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** The environment of the sandbox's own programs. Its markers identify them from the start. */
export function entryEnvironment({ env }: TaskLaunch): SandboxEntry["env"] {
  const names = Object.keys(env).filter((name) => [...MARKS, ...SHELL_OWN].includes(name));
  const passed = names.map((name) => [name, env[name] ?? ""]);
  return { PATH: SYSTEM_PATH, ...Object.fromEntries(passed) };
}

/** If sh is bash, a script that sets one of these exits. No intermediate program uses them. */
const SHELL_OWN: readonly string[] = [
  "UID",
  "EUID",
  "PPID",
  "SHELLOPTS",
  "BASHOPTS",
  "BASH_VERSINFO",
];
