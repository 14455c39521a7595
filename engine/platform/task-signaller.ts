import type { Result } from "../lib/result.ts";
import type { AttemptId } from "../model/ids.ts";
import type { TaskSignal } from "../model/task-signals.ts";
import type { TaskHostError } from "./task-host.ts";

/** Sends a signal to a task on this machine. The task decides how to handle it. */
export interface TaskSignaller {
  signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>>;
}
