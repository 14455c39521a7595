import type { FileReport } from "../files/file-report.ts";
import type { UnixMillis } from "../ids.ts";
import { type MeasuredUse, NOT_MEASURED } from "../usage/measured-use.ts";

/**
 * How an attempt ended. `exited` has a code, `signalled` a signal; `not-started`, `no-docker` and
 * `no-image` have neither; `agent-fault` is not charged to the job.
 */
export type AttemptEnd = (typeof ATTEMPT_ENDS)[number];
export const ATTEMPT_ENDS = [
  "exited",
  "signalled",
  "timeout",
  "start-timeout",
  "oom-killed",
  "cancelled",
  "output-limit",
  "not-started",
  "no-docker",
  "no-image",
  "lease-lost",
  "drained",
  "agent-fault",
] as const;

/** Ends that mean the agent abandoned the task. They add nothing to the recorded loss. */
export const ABANDONED_ENDS: ReadonlySet<AttemptEnd> = new Set([
  "cancelled",
  "lease-lost",
  "drained",
  "agent-fault",
]);

/** What is known about one run of a command, in the same form from task host to job record. */
export type RunFacts = MeasuredUse & {
  readonly startedAt: UnixMillis | null;
  readonly finishedAt: UnixMillis | null;
  /** Null until it has ended. */
  readonly end: AttemptEnd | null;
  readonly exitCode: number | null;
  /** `SIGTERM`, …; empty = not ended by a signal. */
  readonly signal: string;
  readonly detail: string;
  readonly stdoutBytes: number;
  readonly stderrBytes: number;
  /** Whether the totals are a lower bound, because the task ran while its host was down. */
  readonly outputAtLeast: boolean;
  /** docker, bubblewrap, unshare, landlock, plain; empty before one was chosen. */
  readonly driver: string;
  /** The ID of the container image, as `sha256:HEX`; absent = none, or unknown. */
  readonly imageDigest?: string | undefined;
  /** From `formatReceived`; absent = the input was not streamed, or is unknown. */
  readonly receivedInput?: string | undefined;
  /** Absent if there is nothing to report, and in records from below feature level 12. */
  readonly fileReport?: FileReport | undefined;
  /** The `processesText` of the session's processes that nl stopped. Not stored from level 15 on. */
  readonly killedProcesses?: string | undefined;
};

export const NOTHING_RAN: RunFacts = {
  startedAt: null,
  finishedAt: null,
  end: null,
  exitCode: null,
  signal: "",
  detail: "",
  stdoutBytes: 0,
  stderrBytes: 0,
  outputAtLeast: false,
  driver: "",
  ...NOT_MEASURED,
};

/** Whether the task host ended the attempt before it even chose a driver. */
export const neverStarted = ({ end, driver, startedAt }: RunFacts): boolean =>
  end === "drained" && driver === "" && startedAt === null;

/** The fields that a stored attempt, its gRPC message and its REST record have in common. */
export type AttemptEnding = {
  readonly state: string;
  readonly end: string | null;
  readonly driver: string;
  readonly startedAt: number | string | null;
};

/**
 * Whether the node returned the attempt without starting it. The log has the state `declined` only
 * for a drain; a recall is recorded as an exit.
 */
export const wasDeclined = ({ state, end, driver, startedAt }: AttemptEnding): boolean =>
  state === "declined" || (end === "drained" && driver === "" && !startedAt);

export const JOB_STATES = [
  "pending",
  "assigned",
  "running",
  "completed",
  "failed",
  "cancelled",
] as const;
