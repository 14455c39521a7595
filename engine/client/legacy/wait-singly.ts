import type { Job } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { waitJob } from "../calls/wait-job.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/** Maximum concurrent single-job waits, the fallback for an older node. */
const SINGLE_MAX = 256;

export async function waitSingly(
  calls: UnaryCalls,
  jobIds: readonly string[],
  signal: AbortSignal,
): Promise<Result<readonly Job[], NlError>> {
  const jobs: Job[] = [];
  const some = jobIds.slice(0, SINGLE_MAX).map((id) => waitJob(calls, id, signal));
  for (const one of await Promise.all(some)) {
    if (!one.ok) return one;
    jobs.push(one.value);
  }
  return ok(jobs);
}
