import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { err, ok, type Result } from "../../../lib/result.ts";
import { SHUTDOWN_MILLIS_MAX } from "../../../model/node/shutdown.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { isRoot } from "./sandbox.ts";

/**
 * systemd stops a scope by signalling all its processes. Programs ignore this signal by default,
 * so only the task host acts on it, and stops its tasks itself.
 */
export const SCOPE_STOP_SIGNAL = "SIGURG";

const PREFIX = "nl-task-host-";

/** Units stop in the reverse of this order, so tasks keep these until they have ended. */
const SYSTEM_UNITS = "network.target remote-fs.target docker.service";

/**
 * Runs the command in a systemd scope, with the same pid. The scope is stopped in order at shutdown
 * or logout, and gives an ordinary user cgroups. If that fails (no systemd, or a service without a
 * user manager), the command runs unchanged.
 */
export function inScope(
  command: readonly string[],
  { isSystem = isRoot(), cgroups = ownCgroups() } = {},
): readonly string[] {
  if (isSystem && !hasSystemd()) return command;
  const run = scopeCommand(isSystem, cgroups);
  // Tests with `true` first, so that a host that fails is not started twice.
  const script = `
${trial(run)} >/dev/null 2>&1 || exec "$@"
exec ${run} --unit="${PREFIX}$$" -- "$@"
`;
  return ["/bin/sh", "-c", script, "nl", ...command];
}

/** Whether `inScope` would get a scope now, or why not. */
export async function tryScope(): Promise<Result<void, string>> {
  if (!hasSystemd()) return err("systemd is not running");
  const script = trial(scopeCommand(isRoot(), ownCgroups()));
  try {
    const child = Bun.spawn(["/bin/sh", "-c", script], { stdio: ["ignore", "ignore", "pipe"] });
    const [code, text] = await Promise.all([child.exited, child.stderr.text()]);
    return code === 0 ? ok(undefined) : err(text.trim() || "systemd did not respond in time");
  } catch (error) {
    return err(String(error));
  }
}

/** Whether a host on a machine with systemd runs without its scope. False if that is unknown. */
export const hasMissedScope = (pid: number): boolean =>
  hasSystemd() && tryReadFile(`/proc/${pid}/cgroup`)?.includes(`/${PREFIX}${pid}.scope`) === false;

/** Whether this process is in the scope that was created for it. */
export const isInScope = (cgroups = ownCgroups()): boolean =>
  cgroups.includes(`/${PREFIX}${process.pid}.scope\n`);

/** Like `isInScope`, but also after the host has moved itself to a cgroup inside that scope. */
export const isBelowScope = (cgroups = ownCgroups()): boolean =>
  cgroups.includes(`/${PREFIX}${process.pid}.scope`);

/** The directory of the scope created for this process, or null. */
export function userScope(cgroups = ownCgroups()): string | null {
  // Only cgroup v2 can be delegated. Any other group holds processes that we must not move.
  const path = /^0::(.*)$/m.exec(cgroups)?.[1] ?? "";
  return basename(path).startsWith(PREFIX) ? join("/sys/fs/cgroup", path) : null;
}

const hasSystemd = (): boolean => existsSync("/run/systemd/system");

const trial = (run: string): string => `timeout 5 ${run} -- true`;

function scopeCommand(isSystem: boolean, cgroups: string): string {
  return [
    `systemd-run ${isSystem ? "--system" : "--user"} --scope --quiet --collect`,
    "--property=Delegate=yes",
    `--property=KillSignal=${SCOPE_STOP_SIGNAL}`,
    `--property=TimeoutStopSec=${SHUTDOWN_MILLIS_MAX / 1000}`,
    ...(isSystem ? [`--property=After='${SYSTEM_UNITS}'`] : []),
    // The agent stops first: it may have to drain, and would otherwise replace the host.
    ...agentUnit(cgroups, isSystem).map((unit) => `--property=Before=${unit}`),
  ].join(" ");
}

/** The service that runs this process, if it belongs to the same manager as the scope. */
function agentUnit(cgroups: string, isSystem: boolean): readonly string[] {
  const [, slices = "", unit] =
    /^\d+:(?:name=systemd)?:(.*)\/([\w.:@-]+\.service)$/m.exec(cgroups) ?? [];
  const isOfUser = slices.includes("/user@");
  return unit === undefined || isOfUser === isSystem ? [] : [unit];
}

const ownCgroups = (): string => readFileSync("/proc/self/cgroup", "latin1");
