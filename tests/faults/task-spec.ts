import type { TaskStart } from "./history.ts";

/** What `task.sh` does, and the rules that it records for the checker. */
export type TaskOrders = Pick<TaskStart, "request"> &
  Partial<Pick<TaskStart, "repeats" | "group" | "limit" | "after" | "needs" | "needsApproval">> & {
    readonly step?: string;
    /** The unit, and the unit that it needs, end with the scheduled time. */
    readonly isTimed?: boolean;
    /** The task runs for this many half seconds, or until the workload ends. */
    readonly beats?: number;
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

/** The fields of a job that runs `task.sh`. */
export function taskSpec(orders: TaskOrders, fields: Fields = {}): Fields {
  return {
    command: TASK_COMMAND,
    driver: "process",
    volumes: TASK_VOLUMES,
    resources: TASK_RESOURCES,
    kill_grace: "1s",
    env: taskVariables(orders),
    ...(orders.repeats === "once" && { once: true }),
    ...(orders.fileBytes !== undefined && { artifacts: ["file"] }),
    ...fields,
  };
}

export function taskVariables(orders: TaskOrders): Readonly<Record<string, string>> {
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
    FAILURES: `${orders.failures ?? 0}`,
    FILE_BYTES: `${orders.fileBytes ?? 0}`,
    INPUTS: inputs.join(" "),
  };
}
