import { rmdir, unlink } from "node:fs/promises";
import { attemptDirectory, outputDirectory } from "../../model/node/host-directories.ts";
import type { TaskStatus } from "../../platform/task-host.ts";
import { JobDirectory } from "../files/job-directory.ts";
import { headPath } from "../output/stream-files.ts";

/** Most tasks leave one file of output or nothing, which is removed without a walk. */
export async function removeTaskFiles(hostDirectory: string, task: TaskStatus): Promise<void> {
  const directory = attemptDirectory(hostDirectory, task.attemptId);
  if (task.stdoutBytes === 0 || task.stderrBytes > 0) return JobDirectory.remove(directory);
  const output = outputDirectory(hostDirectory, task.attemptId);
  try {
    await unlink(headPath(output, "stdout"));
    await rmdir(output);
    await rmdir(directory);
  } catch {
    await JobDirectory.remove(directory);
  }
}
