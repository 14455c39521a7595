import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

const PREFIX = "nl-task-host-";
const RUN = "systemd-run --user --scope --quiet --collect --property=Delegate=yes";

/**
 * An ordinary user gets cgroups from their service manager, if systemd delegates them. The command
 * then runs in a scope that it can subdivide, and keeps its pid. If that fails (no systemd, or a
 * service without a user manager), the command runs unchanged.
 */
export const inUserScope = (command: readonly string[]): readonly string[] => [
  ...["/bin/sh", "-c", ENTER, "nl", ...command],
];

/** Tests with `true` first, so that a host that fails is not started twice. */
const ENTER = `
timeout 5 ${RUN} -- true >/dev/null 2>&1 || exec "$@"
exec ${RUN} --unit="${PREFIX}$$" -- "$@"
`;

/** The directory of the scope created for this process, from `/proc/self/cgroup`, or null. */
export function userScope(own = readFileSync("/proc/self/cgroup", "latin1")): string | null {
  // Only cgroup v2 can be delegated. Any other group holds processes that we must not move.
  const path = /^0::(.*)$/m.exec(own)?.[1] ?? "";
  return basename(path).startsWith(PREFIX) ? join("/sys/fs/cgroup", path) : null;
}
