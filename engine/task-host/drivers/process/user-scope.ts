import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

const PREFIX = "nl-task-host-";
const RUN = "systemd-run --user --scope --quiet --collect --property=Delegate=yes";

/**
 * An ordinary user gets cgroups from their own service manager, where systemd delegates them: the
 * command becomes a scope there, which it may divide, and keeps its process id. Where that does not
 * work (no systemd, or a service without a user's manager) it is started as it is.
 */
export const inUserScope = (command: readonly string[]): readonly string[] => [
  ...["/bin/sh", "-c", ENTER, "nl", ...command],
];

/** Tried first with a program that does nothing: a host that fails is not to be started twice. */
const ENTER = `
timeout 5 ${RUN} -- true >/dev/null 2>&1 || exec "$@"
exec ${RUN} --unit="${PREFIX}$$" -- "$@"
`;

/** The directory of the scope that was made for this process, by its `/proc/self/cgroup`; null = none was. */
export function userScope(own = readFileSync("/proc/self/cgroup", "latin1")): string | null {
  // Only version 2 can be delegated. Any other group holds processes that are not ours to move.
  const path = /^0::(.*)$/m.exec(own)?.[1] ?? "";
  return basename(path).startsWith(PREFIX) ? join("/sys/fs/cgroup", path) : null;
}
