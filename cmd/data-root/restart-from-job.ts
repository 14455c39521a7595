import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { nlFailure } from "../cli/nl-failure.ts";

/**
 * Call before an agent is replaced by a child of this process, which the end of a job would kill.
 * A job may restart an agent that it has started itself, such as that of a test cluster.
 */
export function rejectRestartFromJob(agentPid: number | null): void {
  const jobId = process.env["NL_JOB_ID"];
  if (!jobId || agentPid === null) return;
  const variables = tryReadFile(`/proc/${agentPid}/environ`)?.split("\0");
  if (variables?.includes(`NL_JOB_ID=${jobId}`)) return;
  throw nlFailure(
    "wrong_state",
    `a job cannot restart a node without systemd: the node would stop when job ${jobId} ends`,
    "run this command in a shell, or from cron",
  );
}
