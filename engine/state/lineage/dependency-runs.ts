import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import { elementId, itemOf } from "../arrays/element-id.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../jobs/spec-of.ts";
import { memberOf } from "./find-lineage.ts";
import { Generation } from "./generation.ts";
import { laterLineages, originalFlow } from "./latest-runs.ts";
import { hasSameElements, isForgotten, type Member } from "./lineage.ts";
import { isRecomputation, type Run, shapeOf } from "./run.ts";

/** A step ignores reruns in other flows, because their code or data may differ. */
export type Dependent = Owned & { readonly isStep: boolean };

/** The runs whose files stand for a dependency. */
export type Source = {
  /** The entries of `after` that it stands for. A rerun lists several runs of one job. */
  readonly after: readonly Dependency[];
  /** The named run that `runs` was found from. */
  readonly named: Member;
  readonly runs: Generation;
  /** For a dependency on one element: its newest completed run, or itself. */
  readonly element: Job | undefined;
  /** Its full run and its named runs, if they have been deleted and no longer count. */
  readonly forgotten: readonly Member[];
  /** The deleted reruns whose elements the job needs, and that no run in `runs` has replaced. */
  readonly missing: readonly Member[];
  /** The named runs that are completed partial reruns, if `runs` is incomplete. */
  readonly repairs: readonly Member[];
};

type Entry = { readonly dependency: Dependency; readonly run: Member };

export const dependentOf = (view: ClusterView, job: Job): Dependent => ({
  principal: job.principal,
  isStep: originalFlow(view, job) !== "",
});

/** What a job receives from these dependencies. The files of another user's job are private. */
export function sourcesOf(
  view: ClusterView,
  dependent: Dependent,
  after: readonly Dependency[],
): readonly Source[] {
  const entries = after.flatMap((dependency) => {
    const id = dependency.job as JobId;
    if (privateRecord(view, dependent, id)) return [];
    const run = memberOf(view, id, dependent);
    const element = elementOf(view, id);
    return { dependency, run, element, deletedIndex: element ? undefined : deletedIndexOf(run) };
  });
  const lineages = Map.groupBy(entries, ({ run }) => run.lineage.first.id);
  return [...lineages.values()].flatMap((same): readonly Source[] => {
    const elements = same.flatMap(({ dependency, run: named, element, deletedIndex }) => {
      if (deletedIndex !== undefined) return deletedSource(view, dependency, named, deletedIndex);
      if (element === undefined) return [];
      const runs = named.lineage.generationOf(named);
      const newest = newestElement(view, element, named);
      return {
        after: [dependency],
        named,
        runs,
        element: newest,
        forgotten: [],
        missing: [],
        repairs: [],
      };
    });
    const indexes = same.flatMap((one) => one.element?.links?.index ?? one.deletedIndex ?? []);
    const wholes = same.filter(
      ({ element, deletedIndex }) => (element ?? deletedIndex) === undefined,
    );
    // The rerun of an element is an array, which the element's dependents only wait for.
    if (wholes.every(({ run }) => indexes.some((index) => repeats(run, index)))) return elements;
    return [...elements, wholeSource(view, dependent, wholes)];
  });
}

/**
 * The runs of one job share a directory, so one generation stands for all that are named. Each
 * named generation is a candidate. The newest complete candidate counts. Without one, the oldest
 * with a required repair counts, because it includes the later repairs, or else the newest.
 */
function wholeSource(view: ClusterView, dependent: Dependent, entries: readonly Entry[]): Source {
  const all = entries.map(({ run }) => run);
  const candidates = [...Map.groupBy(all, ({ siblings }) => siblings).values()]
    .map(([first]) => first as Member)
    .sort((a, b) => startOf(b) - startOf(a))
    .map((named) => {
      const base = usableRuns(view, dependent, named) ?? named.lineage.generationOf(named);
      const full = memberOf(view, base.full.id, dependent);
      const later = all.filter((run) => startOf(run) > full.order && mayAmend(run, full));
      return { named, later, runs: later.length > 0 ? amended(view, full, later) : base };
    });
  const required = entries.filter(isRequiredRepair).map(({ run }) => run);
  const { named, later, runs } = (candidates.find((one) => one.runs.isComplete) ??
    candidates.findLast((one) => required.some((run) => run.siblings === one.named.siblings)) ??
    candidates[0]) as (typeof candidates)[number];
  const forgotten = [memberOf(view, runs.full.id, dependent), ...all].filter(
    (run) => run.siblings[0]?.id === runs.full.id && isForgotten(run),
  );
  const own = [...all.filter(({ siblings }) => siblings === named.siblings), ...later];
  const repairs = runs.isComplete ? [] : own.filter(isCompletedRepair);
  const after = entries.map(({ dependency }) => dependency);
  // A complete array is required as it was named, whatever the condition.
  const followed = runs.isComplete
    ? entries.filter(isFollowedRepair).map(({ run }) => run)
    : required;
  const missing = followed.flatMap((repair) => missingReruns(repair, runs));
  return { after, named, runs, element: undefined, forgotten, missing, repairs };
}

/**
 * A deletion must give a job that requires a repair neither fewer elements nor older ones. If the
 * array is incomplete, any deleted rerun may have completed it.
 */
function missingReruns(repair: Member, runs: Generation): readonly Member[] {
  const needed = runs.isComplete
    ? [repair]
    : repair.lineage.runs.filter(({ order }) => order > startOf(repair));
  return needed.filter((run) => isDeletedWork(run) && !isReplaced(run, runs));
}

function isReplaced(run: Member, runs: Generation): boolean {
  if (runs.isComplete && runs.full.order > run.order) return true;
  const isNewer = (index: number): boolean =>
    (runs.completedRunWith(index)?.order ?? -1) > run.order;
  return run.isPartial && (shapeOf(run)?.only.every(isNewer) ?? false);
}

/**
 * The dependencies of a rerun: for each, the newest generation that has completed or still may, and
 * for an alarm the latest. A finished run does not block the job again, whatever its outcome. A
 * required repair keeps its condition, so that the next rerun requires it too, even if it is missing.
 */
export function rerunDependencies(
  view: ClusterView,
  dependent: Dependent,
  after: readonly Dependency[],
): readonly Dependency[] {
  const again = new Map<string, Dependency>();
  const required = after.filter((dependency) =>
    isRequiredRepair({ dependency, run: memberOf(view, dependency.job, dependent) }),
  );
  const sources = sourcesOf(view, dependent, after);
  const missing = new Set<string>(sources.flatMap((source) => source.missing.map(({ id }) => id)));
  for (const one of after) {
    if (missing.has(one.job) && one.when !== "failure") again.set(one.job, one);
  }
  // An entry without a source is a rerun of a named element. That element adds it while it runs.
  const used = new Set(sources.flatMap((source) => source.after));
  const followed = after.filter(
    (one) => used.has(one) || privateRecord(view, dependent, one.job as JobId),
  );
  for (const { job, when } of followed) {
    for (const { id, state } of awaitedRuns(view, dependent, { job, when })) {
      const kept = required.find((one) => one.job === id);
      again.set(id, kept ?? { job: id, when: isJobFinished({ state }) ? "any" : when });
    }
  }
  return [...again.values()];
}

/** The `after` list for a rerun of this job. */
export const dependenciesOfRerun = (view: ClusterView, job: Job): readonly Dependency[] =>
  rerunDependencies(view, dependentOf(view, job), withAlarms(view, job));

/**
 * The dependencies of a job. A rerun waits for `any` outcome, so its first run decides for which
 * lineages it is an alarm: those of which it needs a failure and no success.
 */
function withAlarms(view: ClusterView, job: Job): readonly Dependency[] {
  const lineageId = (one: Dependency): JobId => memberOf(view, one.job, job).lineage.first.id;
  const { step, lineage } = memberOf(view, job.id);
  const alarms = [step, lineage.first].flatMap((run) => {
    const after = run.job ? specOf(run.job.spec).after : [];
    const failures = after.filter(({ when }) => when === "failure").map(lineageId);
    const successes = failures.length > 0 ? after.filter(excludesFailure).map(lineageId) : [];
    return failures.filter((id) => !successes.includes(id));
  });
  return specOf(job.spec).after.map((one) =>
    one.when === "any" && alarms.length > 0 && alarms.includes(lineageId(one))
      ? { ...one, when: "failure" }
      : one,
  );
}

function awaitedRuns(
  view: ClusterView,
  dependent: Dependent,
  { job: id, when }: Dependency,
): readonly Pick<Job, "id" | "state">[] {
  const record = privateRecord(view, dependent, id as JobId);
  if (record !== undefined) return [record];
  const named = memberOf(view, id, dependent);
  const element = elementOf(view, id as JobId);
  const index = element?.links?.index ?? deletedIndexOf(named);
  if (index !== undefined) {
    const reruns = named.lineage.unfinishedReruns.filter((run) => repeats(run, index));
    return [element ?? named, ...reruns];
  }
  const candidates = startingPoints(view, dependent, named);
  const awaitable =
    when === "failure" ? [] : candidates.flatMap((run) => run.lineage.awaitable(run) ?? []);
  const runs =
    awaitable.at(-1)?.runs ??
    incompleteRuns({ dependency: { job: id, when }, run: named }, candidates.at(-1) ?? named);
  // Apply accepts no dependency without a record, and the inputs are found through the others.
  const known = runs.filter((run) => run.order >= 0);
  return known.length > 0 ? known : [named];
}

/**
 * What a rerun follows if no generation can complete: the latest, or a required repair by itself,
 * as a new job does. It keeps a deleted repair that it named, so that it fails rather than receive
 * the failed elements that this had replaced.
 */
function incompleteRuns({ dependency, run: named }: Entry, newest: Member): readonly Run[] {
  const maySucceed = named.state === "completed" || !isJobFinished(named);
  if (excludesFailure(dependency) && isRepair(named) && maySucceed) return [named];
  const { runs } = newest.lineage.latest();
  const isDeletedRepair = named.isPartial && isDeletedWork(named);
  return dependency.when !== "failure" && isDeletedRepair ? [...runs, named] : runs;
}

/** The job with this id, or its record, if it belongs to another user. */
function privateRecord(view: ClusterView, dependent: Dependent, id: JobId) {
  const record = view.jobs.get(id) ?? view.expired(id);
  return record?.principal && !mayAccess(dependent, record) ? record : undefined;
}

const usableRuns = (view: ClusterView, dependent: Dependent, named: Member) =>
  startingPoints(view, dependent, named)
    .flatMap((run) => run.lineage.usable(run) ?? [])
    .at(-1);

/**
 * A full rerun can be committed while a partial one is being submitted, which then amends the new
 * generation. It still belongs with the run that it was to repair, and with any of the same elements.
 */
function mayAmend(run: Member, named: Member): boolean {
  const full = named.siblings[0] as Member;
  if (run === run.siblings[0] || !run.isPartial || [run, named].some(isForgotten)) return false;
  return run.earlier?.siblings === named.siblings || hasSameElements(run, full);
}

/** The generation of a run, with partial runs of later generations and their recomputations. */
function amended(view: ClusterView, named: Member, later: readonly Member[]): Generation {
  const { lineage } = named;
  const restoresLater = (run: Member): boolean =>
    isRecomputation(run) &&
    later.some((one) => one === run.earlier) &&
    run.job?.state === "completed";
  const runs = [
    ...lineage.generationOf(named).runs,
    ...later,
    ...lineage.runs.filter(restoresLater),
  ];
  return new Generation(
    view,
    [...new Set(runs)].sort((a, b) => a.order - b.order),
  );
}

const startingPoints = (view: ClusterView, { isStep }: Dependent, named: Member) =>
  isStep
    ? [named]
    : laterLineages(view, named).map((one) => (one === named.lineage ? named : one.first));

const startOf = ({ siblings }: Member): number => siblings[0]?.order ?? 0;

const repeats = (run: Member, index: number): boolean =>
  run.isPartial && (shapeOf(run)?.only.includes(index) ?? true);

const isRepair = (run: Member): boolean => run.isPartial && run !== run.siblings[0];

const isCompletedRepair = (run: Member): boolean => isRepair(run) && run.state === "completed";

const isDeletedWork = (run: Member): boolean =>
  isForgotten(run) && (run.elements?.completed ?? 0) > 0;

const excludesFailure = ({ when }: Dependency): boolean =>
  when === "success" || when === "not_failed";

const isFollowedRepair = ({ dependency, run }: Entry): boolean =>
  dependency.when !== "failure" && isCompletedRepair(run);

const isRequiredRepair = ({ dependency, run }: Entry): boolean =>
  excludesFailure(dependency) && isCompletedRepair(run);

function elementOf(view: ClusterView, id: JobId): Job | undefined {
  const job = view.jobs.get(id);
  return job?.links?.array ? job : undefined;
}

/** A deleted element that has been rerun stays in its lineage, like a partial run. */
function deletedIndexOf(run: Member): number | undefined {
  const { lacksRecord, isPartial, earlier, lineage } = run;
  if (run.job !== undefined || !lacksRecord || !isPartial || earlier === null) return undefined;
  return lineage.runs
    .flatMap((one) => (one.earlier === run ? (shapeOf(one)?.only ?? []) : []))
    .find((index) => elementId(earlier.id, index) === run.id);
}

/** A dependency on a deleted element. Without a completed rerun of it, its files are missing. */
function deletedSource(
  view: ClusterView,
  dependency: Dependency,
  named: Member,
  index: number,
): Source {
  const source = { after: [dependency], named, forgotten: [], missing: [] };
  for (const rerun of named.lineage.runs.filter(({ earlier }) => earlier === named)) {
    const first = view.element(rerun.id, index);
    const element = first && newestElement(view, first, rerun);
    if (element?.state !== "completed") continue;
    return { ...source, runs: named.lineage.generationOf(rerun), element, repairs: [] };
  }
  return { ...source, runs: new Generation(view, [named]), element: undefined, repairs: [named] };
}

function newestElement(view: ClusterView, element: Job, own: Member): Job {
  const index = element.links?.index ?? 0;
  const item = (job: Job): string | undefined => itemOf(job, specOf(job.spec).array);
  const newest = own.lineage.runs
    .filter(
      (run) => run.order > own.order && (!isRecomputation(run) || run.siblings === own.siblings),
    )
    .flatMap(({ id }) => view.element(id, index) ?? [])
    .findLast((job) => job.state === "completed" && item(job) === item(element));
  return newest ?? element;
}
