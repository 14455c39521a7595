import type { Result } from "../../lib/result.ts";

/** A job to change. Its state may be out of date, or unknown. */
export type ChangeTarget = { readonly id: string; readonly state?: string | undefined };

type BulkProgress<R> = {
  readonly done: number;
  readonly total: number;
  /** The next results, in the order of the targets. Empty while an earlier one is outstanding. */
  readonly results: readonly R[];
};

type BulkChange<R> = {
  /** Each wave is answered before the next starts. Reruns need `dependencyWaves`; others have one. */
  readonly waves: readonly (readonly ChangeTarget[])[];
  readonly call: (id: string) => Promise<R>;
  readonly inFlightMax?: number;
  readonly onProgress?: (progress: BulkProgress<R>) => void;
};

/** The ids that decide when a job can be rerun. `array` is empty unless it is an element. */
type Links = { readonly id: string; readonly array: string; readonly after: readonly string[] };

/** Two batches of the gRPC client, so that the cluster is never idle. */
const IN_FLIGHT_MAX = 2_000;

/**
 * Makes one call for each job, and returns the results in the order of the targets. A failed call
 * does not stop it. The CLI, `nl top` and the dashboard all change sets of jobs with it.
 *
 * Running jobs are changed only after all the others. Cancelling one frees a slot, in which a
 * pending job of the same set would otherwise start.
 */
export async function bulkChange<R extends Result<unknown, unknown>>({
  waves,
  call,
  inFlightMax = IN_FLIGHT_MAX,
  onProgress,
}: BulkChange<R>): Promise<readonly R[]> {
  const total = waves.reduce((sum, wave) => sum + wave.length, 0);
  const answered = new Map<ChangeTarget, R>();
  const targets = waves.flat();
  const results: R[] = [];
  const report = (): void => {
    const start = results.length;
    while (results.length < total) {
      const next = answered.get(targets[results.length] as ChangeTarget);
      if (next === undefined) break;
      results.push(next);
    }
    onProgress?.({ done: answered.size, total, results: results.slice(start) });
  };
  for (const group of waves.flatMap(runningLast)) {
    const calls: Promise<unknown>[] = [];
    for (const [at, target] of group.entries()) {
      for (const next of group.slice(calls.length, at + inFlightMax)) {
        const answer = call(next.id).then((result) => answered.set(next, result));
        // An exception is thrown below, when its turn comes.
        answer.catch(() => {});
        calls.push(answer);
      }
      if (answered.has(target)) continue;
      await calls[at];
      report();
    }
  }
  return results;
}

/** Groups jobs so that each comes after its dependencies. Their order is otherwise preserved. */
export function dependencyWaves<T>(
  jobs: readonly T[],
  linksOf: (job: T) => Links,
): readonly (readonly T[])[] {
  const all = jobs.map(linksOf);
  const byId = new Map(all.map((one) => [one.id, one]));
  // A job that depends on an array depends on each element that is rerun individually.
  const elements = Map.groupBy(all, ({ array }) => array);
  const waves = new Map<string, number>();
  const waveOf = ({ id, after }: Links): number => {
    const found = waves.get(id);
    if (found !== undefined) return found;
    waves.set(id, 0);
    const before = after.flatMap((other) => [byId.get(other) ?? [], elements.get(other) ?? []]);
    const wave = before.flat().reduce((last, one) => Math.max(last, waveOf(one) + 1), 0);
    waves.set(id, wave);
    return wave;
  };
  const ordered = Map.groupBy(jobs, (_, at) => waveOf(all[at] as Links));
  return [...ordered.keys()].sort((a, b) => a - b).map((wave) => ordered.get(wave) ?? []);
}

const runningLast = (wave: readonly ChangeTarget[]): readonly (readonly ChangeTarget[])[] => [
  wave.filter(({ state }) => state !== "running"),
  wave.filter(({ state }) => state === "running"),
];
