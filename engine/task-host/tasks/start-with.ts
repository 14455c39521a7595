import { err, type Result } from "../../lib/result.ts";
import type {
  RunningTask,
  StartFailure,
  StartGate,
  TaskDriver,
  TaskLaunch,
} from "../drivers/task-driver.ts";

/** An exception is a node failure, such as a full disk or no file descriptors. */
export async function startWith(
  driver: TaskDriver,
  gate: StartGate,
  prepare: () => Promise<Result<TaskLaunch, StartFailure>>,
): Promise<Result<RunningTask, StartFailure>> {
  const launch = await prepare().catch((error: unknown) =>
    err<StartFailure>({
      kind: "aborted",
      detail: error instanceof Error ? error.message : String(error),
    }),
  );
  try {
    return launch.ok ? await driver.start(launch.value, gate) : launch;
  } catch (error) {
    return err({ kind: "aborted", detail: `${driver.name}: ${String(error)}` });
  }
}
