import { type Job, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/** A node responds within 30 s; the remainder allows for a slow one. */
export const TRY_MILLIS = 40_000;
const FINISHED: ReadonlySet<string> = new Set(["completed", "failed", "cancelled"]);

/** Long-polls any available node until the job has finished. */
export async function waitJob(
  calls: UnaryCalls,
  idOrPrefix: string,
  signal: AbortSignal,
): Promise<Result<Job, NlError>> {
  let jobId = idOrPrefix;
  while (!signal.aborted) {
    const answer = await calls.call(
      JobsService.waitJob,
      { jobId, stale: false },
      { tryMillis: TRY_MILLIS, signal },
    );
    if (!answer.ok) return answer;
    const { job } = answer.value;
    if (job === undefined)
      return failWith(
        "internal",
        "the response contains no job",
        "compare the client and server versions: nl version",
      );
    if (FINISHED.has(job.state)) return ok(job);
    // A prefix may stop being unique while the job runs.
    jobId = job.id;
  }
  return failWith("timed_out", `job ${jobId} has not finished yet`, "keep waiting with nl wait");
}
