import type { Job, JobSelection } from "../../../engine/client/client.ts";
import { jobPages, type Lister } from "./job-pages.ts";

/** What later runs have replaced of a job: all of it, or the elements with these indexes. */
export type Replaced = "all" | ReadonlySet<number>;

/**
 * Finds what the reruns that match a filter have replaced. The filter's states are ignored, so
 * `--state failed` omits a failed job whose rerun is running or has completed.
 *
 * A rerun that does not match replaces nothing. If the rerun of a job with `batch=7` was given
 * `batch=8`, then `-l batch=7` still selects the first job, and the batch is not missing a part.
 *
 * The reruns come from a second list, which is read only as far as a job with a newer run needs.
 */
export class Replacements {
  readonly #selection: JobSelection;
  readonly #rows: AsyncIterator<Job>;
  #next: IteratorResult<Job> | null = null;
  /** By `latestRunId`, for the rows that have been read. */
  readonly #replaced = new Map<string, "all" | Set<number>>();

  constructor(client: Lister, selection: JobSelection) {
    this.#selection = selection;
    this.#rows = rowsOf(client, { ...selection, states: [], withStanding: false });
  }

  /** Call it in the order of the list, newest first. Undefined if nothing is replaced. */
  async of(job: Job): Promise<Replaced | undefined> {
    if (!job.newerRun) return undefined;
    // With `latestRuns`, one row stands for all the runs of an array.
    if (isArray(job)) return this.#selection.latestRuns ? undefined : this.#ofArray(job);
    if (job.finishedAt === 0) return undefined;
    if (matchesEveryRerun(this.#selection)) return "all";
    await this.#readUpTo(job);
    return this.#replaced.has(job.newerRun) ? "all" : undefined;
  }

  async #ofArray(array: Job): Promise<Replaced | undefined> {
    await this.#readUpTo(array);
    const replaced = this.#replaced.get(latestRunId(array));
    const own = elementIndexes(array);
    const indexes = replaced === "all" ? own : own.filter((index) => replaced?.has(index));
    if (replaced !== undefined && array.finishedAt > 0 && indexes.length === own.length)
      return "all";
    return indexes.length === 0 ? undefined : new Set(indexes);
  }

  async #readUpTo({ id, submittedIndex }: Job): Promise<void> {
    this.#next ??= await this.#rows.next();
    for (; this.#next.done !== true; this.#next = await this.#rows.next()) {
      const row = this.#next.value;
      if (row.id === id || row.submittedIndex < submittedIndex) return;
      if (row.rerunOf !== "" || row.array !== "") this.#add(row);
    }
  }

  #add(rerun: Job): void {
    const key = latestRunId(rerun);
    const only = isArray(rerun) ? (rerun.spec?.array?.only ?? []) : [];
    const known = this.#replaced.get(key) ?? new Set();
    if (known !== "all") for (const index of only) known.add(index);
    this.#replaced.set(key, only.length === 0 ? "all" : known);
  }
}

/** Equal for a job and all its reruns. */
export const latestRunId = ({ id, newerRun }: Job): string => newerRun || id;

export const isArray = ({ spec, array }: Job): boolean => spec?.array !== undefined && array === "";

/** In the order in which the elements are created. */
export function elementIndexes({ spec }: Job): readonly number[] {
  const { only = [], count = 0 } = spec?.array ?? {};
  return only.length > 0 ? only : Array.from({ length: count }, (_, index) => index);
}

/**
 * The state of a finished array without its replaced elements. An element that has been deleted
 * counts as not replaced, because its outcome is unknown.
 */
export async function remainingState(
  client: Lister,
  array: Job,
  replaced: ReadonlySet<number>,
): Promise<string> {
  if (array.state === "completed" || array.finishedAt === 0) return array.state;
  const indexes = elementIndexes(array);
  const { created = 0, completed = 0 } = array.elements ?? {};
  const unsuccessful = indexes.slice(created);
  const selection = { array: array.id, states: ["failed", "cancelled"] };
  for await (const { arrayIndex } of rowsOf(client, selection)) unsuccessful.push(arrayIndex);
  const repaired = unsuccessful.filter((index) => replaced.has(index)).length;
  return completed + repaired === indexes.length ? "completed" : array.state;
}

/** A rerun keeps its owner, and is newer. This spares `--state failed` a list of all jobs. */
const matchesEveryRerun = (given: JobSelection): boolean =>
  !(given.name || given.labels?.length || given.command || given.submittedBefore) &&
  !(given.nodeId || given.flow || given.array);

async function* rowsOf(client: Lister, selection: JobSelection): AsyncGenerator<Job> {
  for await (const { jobs } of jobPages(client, selection)) yield* jobs;
}
