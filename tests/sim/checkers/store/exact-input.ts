import type { JobId } from "../../../../engine/model/ids.ts";
import type { JobHistory, PastJob } from "../../store/job-history.ts";

/** A job's dependency, and the element of it that is wanted; null for a single job. */
export type Wanted = {
  readonly job: PastJob;
  readonly producer: PastJob;
  readonly index: number | null;
};

type Generation = readonly PastJob[];

/**
 * The jobs that may have written an input. There is one for each moment, and a node fetches its
 * inputs at some moment after the log index `since`. Only the history of the jobs is used.
 */
export function exactWriters(
  wanted: Wanted,
  history: Pick<JobHistory, "all">,
  since: number,
): ReadonlySet<JobId> {
  const { firstRun, owner } = wanted.producer;
  const family = history.all().filter((one) => one.firstRun === firstRun && one.owner === owner);
  const changes = family.flatMap(({ endedAt, deletedAt }) => [endedAt, deletedAt]);
  const moments = [since, ...changes.filter((at) => at > since && Number.isFinite(at))];
  return new Set(moments.flatMap((at) => writerAt(wanted, family, at)?.id ?? []));
}

function writerAt({ job, producer, index }: Wanted, family: readonly PastJob[], at: number) {
  const isDone = (one: PastJob): boolean => one.state === "completed" && one.endedAt <= at;
  const runs = family.filter(({ element }) => element === null);
  const named = family.filter(({ id }) => job.spec.after.some((one) => one.job === id));
  const element = index === null ? named.find((one) => one.element !== null) : undefined;
  if (element !== undefined) {
    const flowOf = (one: PastJob) => runs.find(({ id }) => id === one.element?.array)?.firstFlow;
    return family
      .slice(family.indexOf(element))
      .filter((one) => one.element?.index === element.element?.index && one.deletedAt > at)
      .findLast((one) => isDone(one) && flowOf(one) === flowOf(element));
  }
  const counts = (run: PastJob): boolean =>
    run.endedAt <= at &&
    (run.deletedAt > at || run.isRemembered) &&
    (!run.isRecomputation || isDone(run));
  const writerIn = (generation: Generation, i: number | null): PastJob | undefined =>
    generation
      .filter(counts)
      .flatMap((run) =>
        i === null
          ? run
          : family.filter(({ element: one }) => one?.array === run.id && one.index === i),
      )
      .findLast(isDone);
  const isComplete = (generation: Generation): boolean => {
    const { count = 0, only = [] } = generation[0]?.spec.array ?? {};
    const all = index === null ? [null] : only.length > 0 ? only : [...Array(count).keys()];
    return counts(generation[0] as PastJob) && all.every((i) => writerIn(generation, i));
  };
  const all = generations(runs, at).filter(([full]) =>
    mayStandFor(full as PastJob, { job, producer }, runs),
  );
  const from = all.findLastIndex((one) =>
    one.some((run) => named.includes(run) && run.firstFlow === producer.firstFlow),
  );
  // A partial rerun that a full one has overtaken still completes the run that is named with it.
  const older = all
    .slice(0, Math.max(from, 0))
    .findLast((one) => one.some((run) => named.includes(run)));
  const isNamed = (run: PastJob): boolean =>
    named.some(({ id }) => id === run.id || (run.isRecomputation && id === run.repeats));
  const overtaken = older && runs.filter((run) => older.includes(run) || isNamed(run));
  const latest = all.slice(Math.max(from, 0));
  // A complete run since then replaces the named one, and the partial rerun amends it instead.
  const repairs = latest.flatMap((one) => one.slice(1).filter(isNamed));
  const replacing = (older ? all.slice(all.indexOf(older) + 1, from) : [])
    .filter(isComplete)
    .map((one) => runs.filter((run) => one.includes(run) || repairs.includes(run)));
  const candidates = [...(overtaken ? [overtaken] : []), ...replacing, ...latest];
  const usable = candidates.findLast(isComplete) ?? all[from];
  return usable && writerIn(usable, index);
}

/** A step ignores reruns in other flows. Any other job takes those of later flows too. */
function mayStandFor(full: PastJob, { job, producer }: Omit<Wanted, "index">, runs: Generation) {
  const start = (run: PastJob): number => runs.findIndex((one) => one.firstFlow === run.firstFlow);
  return job.firstFlow === "" ? start(full) >= start(producer) : start(full) === start(producer);
}

/** A full run starts a generation, and a partial run amends the newest one of its flow. */
function generations(runs: readonly PastJob[], at: number): readonly Generation[] {
  const byFlow = Map.groupBy(runs, ({ firstFlow }) => firstFlow);
  return [...byFlow.values()].flatMap((own) => {
    const all: PastJob[][] = [];
    for (const run of own) {
      const amended = amendedBy(run, all, at);
      if (amended === undefined) all.push([run]);
      else amended.push(run);
    }
    return all;
  });
}

function amendedBy(run: PastJob, all: readonly PastJob[][], at: number): PastJob[] | undefined {
  const source = all.find((one) => one.some(({ id }) => id === run.repeats));
  if (run.isRecomputation) return source;
  if (!run.spec.array?.only.length) return undefined;
  return all.findLast(
    (one) => one === source || (one[0]?.deletedAt ?? 0) > at || one[0]?.isRemembered,
  );
}
