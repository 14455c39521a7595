import { dependencyWaves } from "./bulk/bulk-change.ts";
import type { Client, Job } from "./client.ts";

/** A job to rerun. `job` is null if only its id is known. */
type Selected = { readonly id: string; readonly job: Job | null };

const AT_ONCE = 128;

/**
 * Groups the jobs to rerun into waves in dependency order, so that each rerun depends on the reruns
 * of its dependencies. The input order is otherwise preserved.
 */
export async function inWaves(
  client: Pick<Client, "getJob">,
  selected: readonly Selected[],
): Promise<readonly (readonly Selected[])[]> {
  if (selected.length < 2) return [selected];
  return dependencyWaves(await withJobs(client, selected), ({ id, job }) => ({
    id,
    array: job?.array ?? "",
    after: (job?.spec?.after ?? []).map(({ job: other }) => other),
  }));
}

/**
 * Fetches the jobs that were given only by id. A missing job is reported later, by its rerun call.
 */
export async function withJobs(
  client: Pick<Client, "getJob">,
  selected: readonly Selected[],
): Promise<readonly Selected[]> {
  const known: Selected[] = [];
  for (let at = 0; at < selected.length; at += AT_ONCE) {
    const some = selected.slice(at, at + AT_ONCE).map(async ({ id, job }) => {
      if (job !== null) return { id, job };
      const found = await client.getJob(id, { stale: true });
      return { id, job: found.ok ? (found.value.job ?? null) : null };
    });
    known.push(...(await Promise.all(some)));
  }
  return known;
}
