import { openSync } from "node:fs";
import { SYSTEM_PATH } from "../process/system-path.ts";

/**
 * For a machine whose memory files and writable directories all forbid programs. A program of the
 * host mounts a private tmpfs, as a sandbox does for /tmp. It is read-only, so jobs can share it.
 */

const FILE = "/tmp/nl-launcher";
/** Leaves a process in the mount namespace, and prints its pid. */
const HOLD = "sleep 60 >&- & echo $!";

export const MOUNT_COMMANDS: readonly (readonly string[])[] = [
  [
    ...["unshare", process.getuid?.() === 0 ? "-m" : "-Urm", "sh", "-ec"],
    `mount -t tmpfs nl /tmp; cat >${FILE}; chmod 555 ${FILE}; mount -o remount,bind,ro /tmp; ${HOLD}`,
  ],
  [
    ...["bwrap", "--dev-bind", "/", "/", "--tmpfs", "/tmp", "--perms", "0555", "--file", "0", FILE],
    ...["--remount-ro", "/tmp", "sh", "-c", HOLD],
  ],
];

/** The file outlives its namespace for as long as it is open. */
export function openPrivateCopy(command: readonly string[], program: Uint8Array): number {
  const { stdout } = Bun.spawnSync([...command], {
    cwd: "/",
    env: { PATH: SYSTEM_PATH },
    stdio: [program, "pipe", "ignore"],
  });
  const pid = Number(stdout.toString());
  if (!(pid > 0)) throw new Error(`${command[0]} cannot mount a tmpfs`);
  try {
    return openSync(`/proc/${pid}/root${FILE}`, "r");
  } finally {
    process.kill(pid, "SIGKILL");
  }
}
