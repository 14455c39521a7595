import { accessSync, constants, fchownSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Result } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import type { DriverStatus } from "../../../platform/task-host.ts";
import type { TaskLaunch } from "../task-driver.ts";

/**
 * How one kind of process sandbox is entered. The process driver does everything that all of them
 * share: limits, pipes, signals, exit codes.
 */
export interface Sandbox {
  readonly name: DriverStatus["name"];
  /** What is to be said about it beside "works": what it does not protect from. */
  readonly caveat: string;
  /** The task has process ids of its own: when its first process ends, so do all others. */
  readonly isNamespace: boolean;
  /** Limits that hold without cgroups. */
  readonly ownLimits: readonly string[];
  /** Programs it needs; the driver says which one is missing. */
  readonly programs: readonly string[];
  /** An error is one sentence: what the job asks for that cannot be had here. */
  enter(launch: TaskLaunch): Result<SandboxEntry, string>;
  /** The same place again, for a program beside the task. */
  join(launch: TaskLaunch, joined: Joined): SandboxEntry;
  /** Removes what a task left outside of its directory. May be repeated. */
  remove?(attemptId: AttemptId): Promise<void>;
}

export type Joined = {
  /** Of the task's own program, as this machine knows it. */
  readonly pid: number;
  readonly hasTerminal: boolean;
};

export type SandboxEntry = {
  /** Becomes the sandbox and then runs `main` in it. */
  readonly argv: readonly string[];
  /** Open files that the argv refers to as 4, 5, …; closed after the start. */
  readonly fds: readonly number[];
  readonly cwd: string;
  /** Of the argv itself. Trusted: where nl is root, it is root's environment outside the sandbox. */
  readonly env: Readonly<Record<string, string>>;
  /** Where a program that keeps stderr for the job says why it failed; empty = there is none. */
  readonly logFile: string;
};

export const SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

export const STATUS_FD = 3;

/** Both are in memory, and count as the job's; only /tmp may have room of its own beside that. */
const TMP_BYTES = 64 * 1024 * 1024;
export const SHARED_MEMORY_BYTES = 64 * 1024 * 1024;

export const tmpBytesOf = ({ tmpBytes }: JobSpec): number => tmpBytes || TMP_BYTES;

type User = Pick<TaskLaunch, "uid" | "gid">;

export const isRoot = (): boolean => process.getuid?.() === 0;

/** An open file that the task's user has to open again by its `/proc/self/fd` name. */
export function giveToTask(fd: number, { uid, gid }: User): void {
  if (isRoot()) fchownSync(fd, uid, gid);
}

/** For `setpriv`, where nl is root: from then on the process is the task's user for good. */
export const becomeUser = ({ uid, gid }: User): readonly string[] => [
  ...[`--reuid=${uid}`, `--regid=${gid}`, "--clear-groups"],
];

/** For `setpriv`: no capabilities, and no way to gain some. */
export const GIVE_UP = [
  ...["--no-new-privs", "--bounding-set=-all", "--inh-caps=-all", "--ambient-caps=-all"],
];

export const MARKS: readonly string[] = ["NL_JOB_ID", "NL_ATTEMPT", "NL_FENCE"];

/** What tells the processes of one attempt from all others on this machine. */
export const marksOf = (env: Readonly<Record<string, string>>): readonly string[] =>
  MARKS.map((name) => `${name}=${env[name] ?? ""}`);

export function isInstalled(program: string): boolean {
  return SYSTEM_PATH.split(delimiter).some((directory) => {
    try {
      accessSync(join(directory, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
