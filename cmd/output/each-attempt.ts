import type { Client } from "../../engine/client/client.ts";
import { wasDeclined } from "../../engine/model/jobs/run-facts.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { NamedJob } from "./log-labels.ts";

type Finder = Pick<Client, "getJob">;

const PARALLEL_READS = 32;

/** Replaces each job with those of its attempts that no node declined. A list does not have them. */
export async function eachAttempt(
  client: Finder,
  jobs: readonly NamedJob[],
): Promise<readonly NamedJob[]> {
  const attempts: NamedJob[] = [];
  for (let start = 0; start < jobs.length; start += PARALLEL_READS) {
    const batch = jobs.slice(start, start + PARALLEL_READS);
    attempts.push(...(await Promise.all(batch.map((job) => attemptsOf(client, job)))).flat());
  }
  return attempts;
}

async function attemptsOf(client: Finder, one: NamedJob): Promise<readonly NamedJob[]> {
  const found = await client.getJob(one.id);
  // Reading its output reports the missing job, and continues with the others.
  if (!found.ok && ["not_found", "expired"].includes(found.error.code)) return [one];
  return (orFail(found).job?.attempts ?? [])
    .filter((attempt) => !wasDeclined(attempt))
    .map(({ number }) => ({ ...one, attempt: number, name: `${one.name} #${number}`.trimStart() }));
}
