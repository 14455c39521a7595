import { closeSync, fchmodSync, openSync, unlinkSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { orNull } from "../../../lib/result.ts";
import { closing } from "../../../storage/small-files/closing.ts";
import { openContent, openSealedProgram } from "../../libc.ts";
import { encodePlan } from "./encode-plan.ts";
import { LAUNCHER_BUILDS } from "./launcher-builds.ts";
import { AT_FDCWD, ERRNO, MACHINE, O } from "./linux.ts";
import { LAUNCHER_FD, Plan } from "./plan.ts";
import { MOUNT_COMMANDS, openPrivateCopy } from "./private-copy.ts";

export const LAUNCHER_PATH = `/proc/self/fd/${LAUNCHER_FD}`;
export const LAUNCHER_NAME = "nl-launcher";

const PROGRAM = Buffer.from(LAUNCHER_BUILDS[MACHINE], "base64");

/** Opens a new or read-only copy of the launcher. */
type Source = () => number;

const inMemory: Source = () => openSealedProgram(PROGRAM);

const inPrivateMounts = MOUNT_COMMANDS.map((command): Source => {
  let fd: number | undefined;
  return () => {
    fd ??= openPrivateCopy(command, PROGRAM);
    return openSync(`/proc/self/fd/${fd}`, "r");
  };
});

/** AppArmor's profile for bubblewrap lets it execute only a file that has or had a path. */
export type LauncherCopy = "any" | "with a path";

const working = new Map<LauncherCopy, Source>();

/**
 * Calls `spawn` with the files that the launcher needs from `PLAN_FD` on. Starts share no
 * writable copy of the launcher: unless nl is root, a job owns /proc/1/exe, and can change its mode.
 * Throws if this machine cannot execute the launcher.
 */
export function withLauncherFiles<T>(
  plan: Uint8Array,
  spawn: (fds: readonly number[]) => T,
  preferred: LauncherCopy = "any",
): T {
  const source = working.getOrInsertComputed(preferred, findSource);
  try {
    return withFiles(source, plan, spawn);
  } catch (error) {
    working.delete(preferred);
    throw error;
  }
}

function withFiles<T>(source: Source, plan: Uint8Array, spawn: (fds: readonly number[]) => T): T {
  const fds = [openContent(plan)];
  try {
    fds.push(source());
    return spawn(fds);
  } finally {
    for (const fd of fds) closeSync(fd);
  }
}

/** `vm.memfd_noexec`, a `noexec` mount or a security module can each rule out some of them. */
function findSource(preferred: LauncherCopy): Source {
  const runtime = `/run/user/${process.getuid?.()}`;
  const own = [dirname(process.execPath), orNull(homedir) ?? "/"];
  const directories = [...new Set(["/dev/shm", runtime, tmpdir(), "/var/tmp", ...own])];
  const onDisk = directories.map((directory) => () => openUnlinked(directory));
  const withPath = [...onDisk, ...inPrivateMounts];
  let memoryError: unknown;
  for (const source of preferred === "any" ? [inMemory, ...withPath] : [...withPath, inMemory]) {
    try {
      runOnce(source, onDisk.includes(source));
      return source;
    } catch (error) {
      if (source === inMemory) memoryError = error;
    }
  }
  throw new Error(
    `nl's launcher runs neither from memory (${memoryError}) nor from ${directories.join(", ")}: ` +
      "set the sysctl vm.memfd_noexec to 1, or see nl help requirements",
  );
}

function runOnce(source: Source, isWritable: boolean): void {
  const plan = new Plan();
  // The process outside a sandbox runs the same copy. Some builds of Linux 6.11 and 6.12 let the
  // owner of a running program write to it.
  if (isWritable && process.getuid?.() !== 0) {
    plan.expectError(ERRNO.ETXTBSY, "openat", AT_FDCWD, LAUNCHER_PATH, O.WRONLY);
  }
  plan.call("exit", 0);
  const { success, exitCode, signalCode } = withFiles(source, encodePlan(plan), spawnAndWait);
  if (!success) throw new Error(`it ended with ${signalCode ?? exitCode}`);
}

/** Blocks, so it is only for a plan of a few calls that tests the machine. */
export const planExitCode = (plan: Plan): number | null =>
  withLauncherFiles(encodePlan(plan), spawnAndWait).exitCode;

const spawnAndWait = (fds: readonly number[]): Bun.SyncSubprocess =>
  Bun.spawnSync([LAUNCHER_PATH], {
    cwd: "/",
    env: {},
    stdio: ["ignore", "ignore", "ignore", "ignore", ...fds],
  });

function openUnlinked(directory: string): number {
  const path = join(directory, `.${LAUNCHER_NAME}-${crypto.randomUUID()}`);
  using file = closing(openSync(path, "wx", 0o600));
  unlinkSync(path);
  writeFileSync(file.fd, PROGRAM);
  fchmodSync(file.fd, 0o700);
  // The kernel does not execute a file that is open for writing.
  return openSync(`/proc/self/fd/${file.fd}`, "r");
}
