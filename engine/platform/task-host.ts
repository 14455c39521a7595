import type { AttemptId } from "../lib/ids.ts";
import type { JobSpec } from "../lib/job-spec.ts";
import type { RunFacts } from "../lib/run-facts.ts";
import type { Done } from "./completion.ts";
import type { LinkedNode } from "./leader-link.ts";

/** What the task host of this machine is told to run. Starting is idempotent by attempt id. */
export type TaskRequest = {
  readonly attemptId: AttemptId;
  readonly fence: number;
  readonly clusterId: string;
  readonly spec: JobSpec;
  /** Who submitted the job: what it may have of this machine depends on that. */
  readonly principal: string;
  /** Why what it needs cannot be had, in a sentence: then it does not start. */
  readonly missing?: string;
};

/** A secret of the job. It goes beside the request, as that one is written to disk. */
export type TaskSecret =
  | { readonly kind: "open"; readonly name: string; readonly value: Uint8Array }
  /** The job may not have it, and does not start. */
  | { readonly kind: "refused"; readonly name: string; readonly why: string };

export type TaskPhase = "preparing" | "starting" | "running" | "stopping" | "exited";

export type StopReason = "cancelled" | "drain" | "unknown" | "lease" | "shutdown";

/** What the task host knows about one task; `end` is null until `phase` is `exited`. */
export type TaskStatus = RunFacts & {
  readonly attemptId: AttemptId;
  readonly fence: number;
  readonly phase: TaskPhase;
};

export type DriverStatus = {
  readonly name: "docker" | "bubblewrap" | "unshare" | "plain";
  readonly usable: boolean;
  readonly detail: string;
  /** Limits that hold on this machine: memory, cpu, pids … */
  readonly limits: readonly string[];
};

/** Times on the clock that counts suspend, in milliseconds. */
export type Lease = {
  readonly sentAtBootMillis: number;
  readonly termAfterMillis: number;
  readonly killAfterMillis: number;
  /** Where the task host renews it itself while its agent is away: the other servers. */
  readonly servers: readonly LinkedNode[];
};

export type TaskStop = {
  readonly attemptId: AttemptId;
  readonly graceMillis: number;
  readonly reason: StopReason;
};

/** `drained`: it has not begun. `agent-fault`: nobody there knows it any more. */
export type Declined = {
  readonly attemptId: AttemptId;
  readonly fence: number;
  readonly end: "drained" | "agent-fault";
};

export type TaskHostError = { readonly kind: "unavailable" | "refused"; readonly detail: string };

export type TaskHostEvent =
  /** Connected: the drivers of this machine. The tasks that are known follow as `task` events. */
  | { readonly kind: "connected"; readonly drivers: readonly DriverStatus[] }
  /** They have changed meanwhile: a daemon was started, or has gone. */
  | { readonly kind: "drivers"; readonly drivers: readonly DriverStatus[] }
  | { readonly kind: "task"; readonly task: TaskStatus }
  /** Every task known at connection time has been told. */
  | { readonly kind: "listed" }
  | { readonly kind: "disconnected"; readonly detail: string };

/**
 * The process that holds this machine's tasks and outlives the agent. Every call may be repeated.
 * Implementations pass `tests/contracts/task-host.ts`.
 */
export interface TaskHost {
  start(onEvent: (event: TaskHostEvent) => void): void;
  startTask(
    request: TaskRequest,
    done: Done<void, TaskHostError>,
    secrets?: readonly TaskSecret[],
  ): void;
  /** A task that is not there counts as stopped. */
  stopTask(stop: TaskStop, done: Done<void, TaskHostError>): void;
  /**
   * Durably records that the attempt never starts here, and reports it as a finished task. Does
   * nothing if the host already has the attempt: of a start and a decline, the first one wins.
   */
  decline(declined: Declined, done: Done<void, TaskHostError>): void;
  /** Forgets a finished task and its files: only after its result is committed. */
  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void;
  renewLease(lease: Lease): void;
  /** Disconnects; the tasks go on. */
  stop(): void;
}
