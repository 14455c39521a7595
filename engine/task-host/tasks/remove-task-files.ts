import { existsSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import type { AttemptId } from "../../model/ids.ts";
import { ATTEMPTS_DIRECTORY, attemptDirectory } from "../../model/node/host-directories.ts";
import { JobDirectory } from "../files/job-directory.ts";

/** Most tasks leave no directory. */
export async function removeTaskFiles(hostDirectory: string, attemptId: AttemptId): Promise<void> {
  const directory = attemptDirectory(hostDirectory, attemptId);
  if (existsSync(directory)) await JobDirectory.remove(directory);
}

/**
 * Removes task directories whose journaled removal was interrupted by a crash. Call it before
 * serving an agent, which may repeat a start that the previous host rejected.
 */
export function removeOrphans(hostDirectory: string, isKnown: (id: AttemptId) => boolean): void {
  const directory = join(hostDirectory, ATTEMPTS_DIRECTORY);
  if (!existsSync(directory)) return;
  for (const name of readdirSync(directory)) {
    if (isKnown(name as AttemptId)) continue;
    try {
      // Renaming frees the name immediately, however long the removal takes.
      const aside = join(directory, `.removed-${crypto.randomUUID()}`);
      renameSync(join(directory, name), aside);
      void JobDirectory.remove(aside).catch(() => undefined);
    } catch {
      // The next host tries again.
    }
  }
}
