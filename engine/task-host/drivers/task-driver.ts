import type { Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { TaskSignal } from "../../model/jobs/task-signals.ts";
import type { Capability } from "../../model/node/driver-capabilities.ts";
import type { Account } from "../../model/node/permissions.ts";
import type { MeasuredUse } from "../../model/usage/measured-use.ts";
import type { DriverStatus } from "../../platform/task-host.ts";
import type { CgroupPaths } from "../usage/cgroup-usage.ts";
import type { LiveUse } from "../usage/usage-meter.ts";
import type { StandardInput } from "./standard-input.ts";

export type OutputStream = "stdout" | "stderr";

/** A host file or directory that the task sees at `target`. */
export type Mount = {
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
  /** Whether jobs of other users can change its contents at any time. */
  readonly isShared?: true;
};

/** The innermost of `mounts` that `target` lies below. */
export function enclosingMount(target: string, mounts: readonly Mount[]): Mount | null {
  const around = mounts.filter((mount) => target.startsWith(`${mount.target}/`));
  return around.sort((a, b) => b.target.length - a.target.length)[0] ?? null;
}

/** The IDs that a job may use although they belong to an account or a group of this node. */
export type AllowedIds = {
  readonly uids: readonly number[];
  readonly gids: readonly number[];
  /** The account of the job's owner, whose groups are also allowed. */
  readonly account: Account | undefined;
};

/** Everything a driver needs to run one attempt. */
export type TaskLaunch = {
  readonly attemptId: AttemptId;
  readonly fence: number;
  readonly clusterId: string;
  readonly spec: JobSpec;
  /** The array that the job is an element of, or empty. Unlike a variable, a job cannot set it. */
  readonly array?: string;
  /** The owner, if this separate job may share a process sandbox with their other jobs. */
  readonly backlog?: string;
  /** The task's private directory. Its first user creates it; it is removed with the task. */
  readonly directory: string;
  /** The spec's environment and the NL_ variables. The driver adds PATH and HOME. */
  readonly env: Readonly<Record<string, string>>;
  /**
   * Consumes the bytes before it returns, so the buffer can be reused. If it returns a promise,
   * the driver must not read more output until that resolves.
   */
  readonly onOutput: (stream: OutputStream, bytes: Uint8Array) => void | Promise<void>;
  /** Adds a sentence to the detail of the attempt's outcome. */
  readonly onNote?: (note: string) => void;
  /**
   * The spec's volumes, files and secrets, authorized and prepared. All drivers mount them alike.
   */
  readonly mounts: readonly Mount[];
  /** The task's standard input, consumed as fast as the task reads it. Null for empty input. */
  readonly stdin: StandardInput | null;
  /** The host user that the task runs as if nl is root. It is 0 only if root is allowed. */
  readonly uid: number;
  readonly gid: number;
  /** The node, not the job, chose `uid` and `gid`, and they are those of nl's own account. */
  readonly isOwnAccount?: boolean;
  /** The node allows user and group 0. */
  readonly mayBeRoot: boolean;
  /** Set for a job with a shared mount. The driver checks the IDs that the task really gets. */
  readonly allowedIds?: AllowedIds | undefined;
  /** Set for a job with `here`, after the node's settings have been checked. */
  readonly account?: Account;
  /** The groups of `account`. Set by the process driver if it switches to that account. */
  readonly groups?: readonly number[];
  /** The device files of the attempt's GPUs, which a process sandbox adds to its /dev. */
  readonly gpuDevices?: readonly string[];
  /** The paths that the node adds to the /etc of a process sandbox. */
  readonly etcPaths?: readonly string[] | undefined;
  /** Paths of the node that no task may see, such as nl's own directories. */
  readonly sealed?: readonly string[];
  /** For a task without mounts: where its upload, inputs and artifacts are on the node. */
  readonly ownDirectories?: readonly string[];
  /** Set by the process driver: the paths of its sandbox that are covered. */
  readonly hiddenPaths?: readonly string[];
  /** Set by the process driver, so that the sandbox can show the task its CPU limit. */
  readonly cgroup?: CgroupPaths | undefined;
};

export type TaskExit = MeasuredUse & {
  /** Null only when a signal ended the task and no code was reported. */
  readonly exitCode: number | null;
  /** `SIGKILL`, …; empty = not ended by a signal. */
  readonly signal: string;
  /** The kernel killed the task, or one of its processes, for exceeding the memory limit. */
  readonly oomKilled: boolean;
  /** The kernel rejected a new process or thread. Unknown without a local cgroup. */
  readonly hasHitPids?: boolean;
  /** The task failed and left its /tmp full. */
  readonly hasFilledTmp?: boolean;
  /** Likewise for /dev/shm. */
  readonly hasFilledShm?: boolean;
  /** The names of those that nl killed after the main process had exited, without daemons. */
  readonly killedProcesses?: readonly string[];
  /** Why the delivered output may differ from what the task printed. Empty or absent if it is exact. */
  readonly outputLoss?: string;
  /** The command may have run to its end, but its exit code is lost. */
  readonly isCodeUnknown?: boolean;
  /** Set if the task's outcome is unknown. The exit code and signal are then meaningless. */
  readonly lostDetail: string;
};

/** Why a task was never started. `detail` is one sentence that names the fix. */
export type StartFailure = {
  readonly kind: "no-docker" | "no-image" | "not-started" | "aborted";
  readonly detail: string;
};

/** A task that is running or has just exited. */
export interface RunningTask {
  /** The main process as the host sees it; 0 for a container. */
  readonly pid: number;
  /** The processes of a container as the host sees them. Empty if they are on another machine. */
  readonly processes?: () => readonly number[];
  /** Resolves after all output has been delivered and all processes have exited or left the task. */
  readonly exited: Promise<TaskExit>;
  /** The ID of its container image, unless it was adopted. */
  readonly imageDigest?: string;
  /** What the task uses now, and has used so far. */
  usage(): LiveUse;
  /**
   * Sends TERM, or the stop signal of its image. Returns false if the main process had already
   * exited by itself; what it left running is then treated as `kill_mode` specifies, without a
   * further wait. Idempotent.
   */
  terminate(): Promise<boolean>;
  /** Kills every process of the task, even those that left its session. Returns false as above. */
  kill(): Promise<boolean>;
  /**
   * Signals the main process; STOP and CONT go to every process. Returns false as above. Throws if
   * the signal cannot be sent.
   */
  signal(signal: TaskSignal): Promise<boolean>;
  /**
   * Runs a command inside the task's sandbox, as its user and within its limits. The command does
   * not outlive the task. An error is one sentence.
   */
  open(program: ExecLaunch): Promise<Result<RunningExec, string>>;
  /** Set for a job with `here`. */
  readonly account?: TaskAccount | undefined;
}

export type TaskAccount = {
  readonly name: string;
  /** Runs a program as that account, outside the task and also after it. An error is one sentence. */
  readonly run: (program: AccountProgram) => Promise<Result<RunningExec, string>>;
};

export type AccountProgram = Omit<ExecLaunch, "terminal">;

export type TerminalSize = { readonly columns: number; readonly rows: number };

export type ExecLaunch = Pick<TaskLaunch, "onOutput"> & {
  readonly command: readonly string[];
  /** Null for no terminal. All terminal output is reported as stdout. */
  readonly terminal: TerminalSize | null;
  readonly stdin: AsyncIterable<Uint8Array>;
};

export type RunningExec = {
  /** The exit code, as a shell reports it. Resolves after the last byte of output. */
  readonly exited: Promise<number>;
  resize(size: TerminalSize): Promise<void>;
  kill(): Promise<void>;
};

/** What the previous host had already done for a task. */
export type BeforeAdoption = {
  /** Bytes of output delivered, per stream. */
  readonly delivered: Readonly<Record<OutputStream, number>>;
  /** The machine has rebooted since, so an exited task may have been killed by the reboot. */
  readonly isOfAnotherBoot: boolean;
};

export type StartGate = {
  readonly mayStart: () => boolean;
  readonly signal: AbortSignal;
  /** Reports the progress of a slow start, such as "pulling python:3.12 42 %". */
  readonly onProgress?: (detail: string) => void;
  /** The pull of an image begins. */
  readonly onPull?: () => void;
};

export type DriverProbe = {
  readonly status: DriverStatus;
  /** Whether the driver can run a job that specifies no image. */
  readonly runsUnnamed: boolean;
  /** It starts containers, but the probe job failed in one, as under a daemon on another machine. */
  readonly isImpaired?: boolean;
  /** The machine was too busy to tell whether the driver works. */
  readonly hasTimedOut?: boolean;
};

/**
 * One way to run tasks on this machine. The host calls `start` at most once per attempt ID. The ID
 * also names the task, so Docker itself would reject a second start. Every driver must pass
 * `tests/contracts/task-driver.ts`.
 */
export interface TaskDriver {
  readonly name: DriverStatus["name"];
  /**
   * Whether its tasks keep running when the host dies, so that the next host must look for them.
   */
  readonly outlivesHost: boolean;
  /** A mount would fail or weaken the isolation, so a task that needs none gets none. */
  readonly avoidsMounts?: boolean;
  /** An earlier host may have left resources, which are swept even if the driver is not allowed. */
  readonly wasUsed?: boolean;

  /** Runs the probe job (`probe-job.ts`). Never throws: an unusable driver reports the cause. */
  probe(): Promise<DriverProbe>;

  /** The capabilities that it lacks now, besides those that its probe shows. */
  lacks?(): readonly Capability[];
  /** The limits that it enforces, if they are known without a probe. */
  limits?(): readonly string[];

  /**
   * Starts the task. Nothing runs until `mayStart`, called immediately before the task starts, has
   * returned true. If it returns false or `signal` aborts first, the result is `aborted` and
   * nothing is left behind.
   */
  start(launch: TaskLaunch, gate: StartGate): Promise<Result<RunningTask, StartFailure>>;

  /**
   * Finds a task that the previous host started, or returns null if it is gone. Kills whatever is
   * left of a task that cannot outlive its host. Throws if the state is unknown; retry later.
   */
  adopt(launch: TaskLaunch, before: BeforeAdoption): Promise<RunningTask | null>;

  /** Removes what a finished task left on the machine. Idempotent. */
  remove(attemptId: AttemptId): Promise<void>;

  /**
   * Removes this host's resources that belong to no known task, as after a crash between two
   * steps. Checks each one at the last moment, because tasks may start meanwhile.
   */
  sweep(isKnown: (attemptId: AttemptId) => boolean): Promise<void>;

  /** Releases what it keeps for later tasks. Called when the host is about to exit. */
  close?(): Promise<void>;
}

/** The ID of `nobody`, the default user of tasks. */
export const NOBODY_ID = 65534;

/** The soft limit with every driver. As in a shell, a process may raise it to nl's hard limit. */
export const OPEN_FILES_DEFAULT = 1024;

/** These give the access of a tracer without a system call that the filter could deny. */
export const INIT_MEMORY_FILES: readonly string[] = ["/proc/1/mem", "/proc/1/task/1/mem"];

export const EMPTY_SANDBOX: Pick<TaskLaunch, "mounts" | "stdin" | "uid" | "gid" | "mayBeRoot"> = {
  mounts: [],
  stdin: null,
  uid: NOBODY_ID,
  gid: NOBODY_ID,
  mayBeRoot: false,
};
