import { join } from "node:path";
import { type JobId, parseAttemptId } from "../../model/ids.ts";
import { JOURNAL_FILE, Journal } from "./journal.ts";

/** The jobs whose tasks the host of this directory runs. Needs no agent, and changes nothing. */
export async function startedJobs(directory: string): Promise<readonly JobId[]> {
  // An unreadable journal must not prevent stopping the host.
  const journal = await Journal.open(join(directory, JOURNAL_FILE)).catch(() => null);
  if (!journal?.ok) return [];
  return [...journal.value.tasks]
    .filter(([, task]) => task.kind === "unfinished" && task.started !== null)
    .map(([attemptId]) => parseAttemptId(attemptId).jobId);
}
