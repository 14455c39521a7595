import type { AttemptId } from "../ids.ts";

/** What is in use now. CPU is in thousandths of a core. An absent value was not measured. */
type CurrentUse = {
  readonly cpuUsedMillis?: number | undefined;
  readonly memoryUsedBytes?: number | undefined;
};

/** The current use of a running task, and its totals since it started. */
export type TaskUsage = CurrentUse & {
  readonly attemptId: AttemptId;
  readonly peakMemoryBytes?: number | undefined;
  readonly cpuTimeMillis?: number | undefined;
  readonly throttledMillis?: number | undefined;
};

export type LocalUsage = CurrentUse & {
  readonly diskFreeBytes?: number | undefined;
  readonly storeLimitBytes?: number | undefined;
  readonly tasks: readonly TaskUsage[];
};

/** Measures this machine and its running tasks. Never fails: what cannot be read is left out. */
export type ReadLocalUsage = () => Promise<LocalUsage>;

export interface TaskUsageReader {
  /** The running tasks; empty if the task host does not respond. */
  readUsage(): Promise<readonly TaskUsage[]>;
}
