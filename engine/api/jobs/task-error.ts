import { type NlError, nlError } from "../../model/error-code.ts";
import type { TaskHostError } from "../../platform/task-host.ts";

/** Converts an error from the task host on the job's node. */
export function taskError(jobId: string, { kind, detail }: TaskHostError): NlError {
  const code = kind === "refused" ? "wrong_state" : "unreachable";
  return nlError(code, `job ${jobId}: ${detail}`, `nl inspect ${jobId}`);
}
