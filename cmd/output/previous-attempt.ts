import type { Client } from "../../engine/client/client.ts";
import { wasDeclined } from "../../engine/model/jobs/run-facts.ts";

/** The number of the last attempt before this one that its node did not decline; 0 if none. */
export async function previousAttempt(
  client: Pick<Client, "getJob">,
  jobId: string,
  attempt: number,
): Promise<number> {
  if (attempt <= 1) return 0;
  const found = await client.getJob(jobId);
  const attempts = found.ok ? (found.value.job?.attempts ?? []) : [];
  const declined = new Set(attempts.filter(wasDeclined).map(({ number }) => number));
  let previous = attempt - 1;
  while (declined.has(previous)) previous -= 1;
  return previous;
}
