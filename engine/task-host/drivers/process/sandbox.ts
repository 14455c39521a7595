import { fchownSync } from "node:fs";
import type { Result } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import type { DriverStatus } from "../../../platform/task-host.ts";
import type { PathRule } from "../launcher/landlock.ts";
import type { Plan } from "../launcher/plan.ts";
import type { ArgumentRule } from "../seccomp/seccomp-rules.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";

/**
 * How one kind of process sandbox is entered. The process driver does everything that all of them
 * share: limits, pipes, signals, exit codes.
 */
export interface Sandbox {
  readonly name: DriverStatus["name"];
  /** What this sandbox does not protect against, shown in the driver's status. */
  readonly caveat: string;
  /** Whether the task has a pid namespace, so that all its processes die with the first. */
  readonly isNamespace: boolean;
  /** The limits that are enforced without cgroups. */
  readonly ownLimits: readonly string[];
  /** Required programs. The driver reports any that are missing. */
  readonly programs: readonly string[];
  /** An error message describes an option of the job that this sandbox does not support. */
  enter(launch: TaskLaunch): Result<SandboxEntry, string>;
  /** Enters the sandbox of a running task, for an exec session. */
  join(launch: TaskLaunch, joined: Joined): SandboxEntry;
  /** How a starter runs this task. Null if the task needs a sandbox of its own. */
  warm?(launch: TaskLaunch): WarmPlan | null;
  /** Called before the task's exit is reported, so it can add a note. */
  onExit?(launch: TaskLaunch): void;
  /** Removes what a task left outside its directory. Idempotent. */
  remove?(attemptId: AttemptId): Promise<void>;
  /** Removes what the tasks of an earlier host left there. */
  sweep?(): Promise<void>;
}

export type WarmPlan = {
  /** Enters the sandbox, and runs no command. The plan continues with `becomeStarter`. */
  readonly enter: (starter: TaskLaunch) => SandboxEntry;
  /** Null if the starter already runs as its elements do. */
  readonly isolation: Isolation | null;
  /** Set if the starter confines each element with Landlock. */
  readonly landlock?: StarterRules | undefined;
  readonly element: ElementRequest;
  /** Whatever `enter` depends on besides the launch. */
  readonly identity?: string;
  /** Creates what the element needs outside the sandbox, and `remove` removes. */
  readonly prepare?: () => void;
};

/** The Landlock version, and the rules that all elements have. */
export type StarterRules = { readonly version: number; readonly rules: readonly PathRule[] };

/** What a starter sets up for each element. */
export type Isolation = {
  /** Null if a user namespace already maps the starter to the element's user. */
  readonly user: User | null;
  readonly tmpBytes: number;
  readonly shmBytes: number;
  readonly hasOwnNetwork: boolean;
  /** Its elements are separate jobs, whose processes must start exactly as in a new sandbox. */
  readonly isBacklog: boolean;
  /** The element's own /work, which is not among the mounts of the sandbox. */
  readonly work: Mount | null;
  /** Additions to the system call filter. */
  readonly moreRules: readonly ArgumentRule[];
};

/** What the starter needs to run one element. */
export type ElementRequest = {
  readonly directory: string;
  readonly env: Readonly<Record<string, string>>;
  readonly command: readonly string[];
  /** Where it may write. Set exactly if its starter has `StarterRules`. */
  readonly ownDirectories?: readonly string[];
};

export type Joined = {
  /** The host pid of the task's main process. */
  readonly pid: number;
  readonly hasTerminal: boolean;
};

/** Adds the steps that set up the sandbox and run the command. Throws if a file is missing. */
export type SandboxEntry = (plan: Plan) => void;

/** Both are in memory, and at these default sizes count against the job's limit. */
const TMP_BYTES = 64 * 1024 * 1024;
const SHARED_MEMORY_BYTES = 64 * 1024 * 1024;

export const tmpBytesOf = ({ tmpBytes }: JobSpec): number => tmpBytes || TMP_BYTES;
export const shmBytesOf = ({ shmBytes }: JobSpec): number => shmBytes || SHARED_MEMORY_BYTES;

type User = Pick<TaskLaunch, "uid" | "gid">;

export const isRoot = (): boolean => process.getuid?.() === 0;

/** Lets the task's user reopen a file descriptor through `/proc/self/fd`. */
export function giveToTask(fd: number, { uid, gid }: User): void {
  if (isRoot()) fchownSync(fd, uid, gid);
}

/**
 * Distinguishes the clusters of one machine, whose job ids and fences can be equal. It is derived
 * from the node's directory, because a restored backup keeps the cluster's id.
 */
export const NODE_MARK = "NL_NODE_KEY";

export const MARKS: readonly string[] = ["NL_JOB_ID", "NL_ATTEMPT", "NL_FENCE", NODE_MARK];

/** The environment entries that identify the processes of one attempt on this machine. */
export const marksOf = (env: TaskLaunch["env"]): readonly string[] =>
  MARKS.map((name) => `${name}=${env[name] ?? ""}`);

/** For a task of another host, which sets no `NODE_MARK` if it is of an earlier release. */
export const possibleMarks = (env: TaskLaunch["env"]): readonly (readonly string[])[] => [
  marksOf(env),
  marksOf(env).filter((mark) => !mark.startsWith(NODE_MARK)),
];
