import type { TaskStart } from "./history.ts";

/** What `task.sh` does, and the rules that it records for the checker. */
export type TaskOrders = Pick<TaskStart, "request"> &
  Partial<Pick<TaskStart, "repeats" | "group" | "limit" | "after" | "needs" | "needsApproval">> & {
    readonly step?: string;
    /** Implied by files. Other tasks run without a sandbox, which takes far less CPU time. */
    readonly isSandboxed?: boolean;
    /** The unit, and the unit that it needs, end with the scheduled time. */
    readonly isTimed?: boolean;
    /** The task runs for this many half seconds, or until the workload ends. */
    readonly beats?: number;
    /** The file in the witness directory that ends the beats, instead of the end of the workload. */
    readonly until?: string;
    /** Attempts up to this number exit with 1. */
    readonly failures?: number;
    /** The size of the artifact `file`. */
    readonly fileBytes?: number;
    /** The path at which each file of the history must arrive. */
    readonly inputs?: Readonly<Record<string, string>>;
  };

export type Fields = Readonly<Record<string, unknown>>;

/** As a `request`: the task reads its request from standard input. */
export const FROM_STDIN = "stdin";

export const TASK_COMMAND = ["bash", "/witness/task.sh"];
export const TASK_VOLUMES = ["witness:/witness", "node:/node:ro"];
export const TASK_RESOURCES = { cpu: "250m", memory: "32Mi" };

/**
 * 1.6.0 stores `on_lost: rerun` like the default, so after the upgrade only a retry lets its
 * interrupted plain jobs start again. No task exits with this code.
 */
const UNUSED_RETRY = { count: 1, on_exit: [99] };

/** Gives the fields of a job that runs `task.sh`. */
export type TaskSpec = (orders: TaskOrders, fields?: Fields) => Fields;

/** `witness` is the directory that has `task.sh` and the history. */
export const createTaskSpec =
  (witness: string): TaskSpec =>
  (orders, fields = {}) => ({
    ...(orders.isSandboxed || orders.fileBytes !== undefined
      ? { driver: "process", command: TASK_COMMAND, volumes: TASK_VOLUMES }
      : { driver: "plain", command: ["bash", `${witness}/task.sh`] }),
    resources: TASK_RESOURCES,
    kill_grace: "1s",
    on_lost: "rerun",
    ...(orders.repeats !== "once" && { retries: UNUSED_RETRY }),
    env: taskVariables(orders),
    ...(orders.repeats === "once" && { once: true }),
    ...(orders.fileBytes !== undefined && { artifacts: ["file"] }),
    ...fields,
  });

export function taskVariables(orders: TaskOrders): Readonly<Record<string, string>> {
  const { until = "release" } = orders;
  const inputs = Object.entries(orders.inputs ?? {}).map(([file, path]) => `${file}=${path}`);
  return {
    REQUEST: orders.request,
    STEP: orders.step === undefined ? "" : `/${orders.step}`,
    TIMED: orders.isTimed ? "1" : "",
    REPEATS: orders.repeats ?? "job",
    GROUP: orders.group ?? "",
    LIMIT: `${orders.limit ?? 1}`,
    AFTER: orders.after ?? "",
    NEEDS: orders.needs ?? "",
    NEEDS_APPROVAL: `${orders.needsApproval ?? false}`,
    BEATS: `${orders.beats ?? 0}`,
    UNTIL: until,
    FAILURES: `${orders.failures ?? 0}`,
    FILE_BYTES: `${orders.fileBytes ?? 0}`,
    INPUTS: inputs.join(" "),
  };
}
