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
  const known = await withJobs(client, selected);
  const byId = new Map(known.map((one) => [one.id, one]));
  // A job that depends on an array depends on each element that is rerun individually.
  const elements = Map.groupBy(known, ({ job }) => job?.array ?? "");
  const waves = new Map<string, number>();
  const waveOf = ({ id, job }: Selected): number => {
    const found = waves.get(id);
    if (found !== undefined) return found;
    waves.set(id, 0);
    const before = (job?.spec?.after ?? []).flatMap(({ job: other }) => {
      const whole = byId.get(other);
      return [...(whole === undefined ? [] : [whole]), ...(elements.get(other) ?? [])];
    });
    const wave = Math.max(0, ...before.map((one) => waveOf(one) + 1));
    waves.set(id, wave);
    return wave;
  };
  const ordered = Map.groupBy(known, waveOf);
  return [...ordered.keys()].sort((a, b) => a - b).map((wave) => ordered.get(wave) ?? []);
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
