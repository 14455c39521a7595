import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { elementId, itemOf } from "../jobs/element-id.ts";
import { specOf } from "../jobs/spec-of.ts";
import { excludesFailure, type WrittenConditions, writtenConditions } from "./conditions.ts";
import { memberOf } from "./find-lineage.ts";
import { Generation } from "./generation.ts";
import { laterLineages, originalFlow } from "./latest-runs.ts";
import { hasSameElements, isForgotten, type Member } from "./lineage.ts";
import { isRecomputation, type Run, shapeOf } from "./run.ts";

/**
 * Which runs stand for the ids in `after`. A job that starts and a rerun that is being submitted
 * both call `sourcesOf`. The job takes what is complete, and the rerun what still may complete.
 *
 *   The runs of an array           A job after A starts with    Its rerun comes after
 *   A   element 1 of 2 fails       A/0, and what A/1 left       A (forced, if it needs success)
 *   B   reruns element 1           the same                     A, and waits for B
 *       and completes              A/0, B/1                     A, B
 *   C   reruns all                 A/0, B/1                     C, and waits for it
 *       and fails                  A/0, B/1                     A, B; with `when: failure`, C
 *
 * B is a repair. If it is deleted, a job that names it fails rather than receive A/1.
 */

/** A step ignores reruns in other flows, because their code or data may differ. */
export type Dependent = Owned & { readonly isStep: boolean };

/** The runs whose files stand for a dependency. */
export type Source = {
  /** The entries of `after` that it stands for. A rerun lists several runs of one job. */
  readonly after: readonly Entry[];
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

/** `index` is set if it names one element. */
type Entry = Dependency & { readonly run: Member; readonly index: number | undefined };

/** `written` is set for a rerun that is being submitted. */
type Seeker = Dependent & { readonly written?: WrittenConditions };

type Awaitable = Pick<Run, "id" | "state">;

export const dependentOf = (view: ClusterView, job: Job): Dependent => ({
  principal: job.principal,
  isStep: originalFlow(view, job) !== "",
});

/** What a job receives from these dependencies. The files of another user's job are private. */
export function sourcesOf(
  view: ClusterView,
  seeker: Seeker,
  after: readonly Dependency[],
): Source[] {
  const entries = after.flatMap(({ job, when }) => {
    if (privateRecord(view, seeker, job as JobId)) return [];
    const run = memberOf(view, job, seeker);
    return { job, when, run, index: elementIndex(view, job as JobId, run) };
  });
  return [...Map.groupBy(entries, ({ run }) => run.lineage.first.id).values()].flatMap((same) => {
    const elements = same.flatMap((one) => elementSource(view, one) ?? []);
    const wholes = same.filter(({ index }) => index === undefined);
    // The rerun of an element is an array, which the element's dependents only wait for.
    if (wholes.every(({ run }) => same.some(({ index }) => repeats(run, index)))) return elements;
    return [...elements, wholeSource(view, seeker, wholes)];
  });
}

/** The `after` list of a rerun: the runs of its sources. Only unfinished ones can block it. */
export function rerunDependencies(
  view: ClusterView,
  { written = () => [], ...dependent }: Seeker,
  after: readonly Dependency[],
): readonly Dependency[] {
  const own = sourcesOf(view, { ...dependent, written }, after).flatMap((source) => {
    const when = conditionOf(source.after, written);
    // A required repair keeps its condition, so that the next rerun requires it too.
    const required = new Set(source.after.filter(isRequiredRepair).map(({ job }) => job));
    return runsToName(source, when === "failure").map((run) =>
      required.has(run.id) ? { job: run.id, when } : waitFor(run, when),
    );
  });
  const foreign = after.flatMap(({ job, when }) => {
    const record = privateRecord(view, dependent, job as JobId);
    return record ? waitFor(record, when) : [];
  });
  return [...new Map([...own, ...foreign].map((one) => [one.job, one])).values()];
}

/** Whichever job of a step is rerun, it starts from what the step followed in its newest flow. */
export function dependenciesOfRerun(
  view: ClusterView,
  job: Job,
  after = specOf(job.spec).after,
): readonly Dependency[] {
  const step = memberOf(view, job.id).lineage.runs.findLast(({ flow }) => flow !== "");
  const current = after.map((one) => {
    const { id, lineage, siblings } = memberOf(view, one.job, job);
    if (id !== one.job || lineage.firstFlow !== step?.lineage.firstFlow) return one;
    const { full } = lineage.latest(({ order }) => order < step.order);
    return full === siblings[0] ? one : { ...one, job: full.id };
  });
  const written = writtenConditions(view, job);
  return rerunDependencies(view, { ...dependentOf(view, job), written }, current);
}

/**
 * The runs of one job share a directory, so one generation stands for all that are named. Each
 * named generation gives a candidate. The newest complete one counts. Without one, the oldest with
 * a required repair counts, because it includes the later repairs, or else the newest.
 */
function wholeSource(view: ClusterView, seeker: Seeker, after: readonly Entry[]): Source {
  const { isStep, written } = seeker;
  const isAlarm = written && conditionOf(after, written) === "failure";
  const suits = (runs: Generation) => !isAlarm && (written ? runs.mayComplete : runs.isComplete);
  const all = after.map(({ run }) => run);
  const required = after.filter(isRequiredRepair).map(({ run }) => run);
  const candidates = [...Map.groupBy(all, ({ siblings }) => siblings).values()]
    .map(([first]) => first as Member)
    .sort((a, b) => startOf(b) - startOf(a))
    .map((named) => {
      const lineages = isStep ? [named.lineage] : laterLineages(view, named);
      const isRequired = required.some(({ siblings }) => siblings === named.siblings);
      const base =
        lineages.flatMap((one) => one.newestSince(named, suits) ?? []).at(-1) ??
        (written && !isRequired ? lineages.at(-1)?.latest() : undefined) ??
        named.lineage.generationOf(named);
      const full = memberOf(view, base.full.id, seeker);
      const later = all.filter((run) => startOf(run) > full.order && mayAmend(run, full));
      return { named, later, isRequired, runs: later[0] ? amended(view, full, later) : base };
    });
  const { named, later, runs } = (candidates.find((one) => suits(one.runs)) ??
    candidates.findLast((one) => one.isRequired) ??
    candidates[0]) as (typeof candidates)[number];
  const forgotten = [memberOf(view, runs.full.id, seeker), ...all].filter(
    (run) => run.siblings[0]?.id === runs.full.id && isForgotten(run),
  );
  const own = [...all.filter(({ siblings }) => siblings === named.siblings), ...later];
  const repairs = runs.isComplete ? [] : own.filter(isCompletedRepair);
  // A complete array is required as it was named, whatever the condition.
  const followed = after.flatMap(({ run, when }) => (when === "failure" ? [] : run));
  const needed = (runs.isComplete ? followed : required).filter(isCompletedRepair);
  const missing = needed.flatMap((repair) => missingReruns(repair, runs));
  return { after, named, runs, element: undefined, forgotten, missing, repairs };
}

/** Without a completed rerun, the files of a deleted element are missing. */
function elementSource(view: ClusterView, entry: Entry): Source | undefined {
  const { job: id, run: named, index } = entry;
  if (index === undefined) return undefined;
  const stored = view.jobs.get(id as JobId);
  const reruns = named.lineage.runs
    .filter((run) => run.order > named.order)
    .filter((run) => !isRecomputation(run) || run.siblings === named.siblings)
    .flatMap((run) => view.element(run.id, index) ?? []);
  const first = stored ?? reruns.find((job) => memberOf(view, job.id).earlier === named);
  const item = (job: Job): string | undefined => itemOf(job, specOf(job.spec).array);
  const replaces = (job: Job) => first && job.state === "completed" && item(job) === item(first);
  const element = reruns.findLast(replaces) ?? stored;
  const runs = element ? named.lineage.generationOf(named) : new Generation(view, [named]);
  const repairs = element ? [] : [named];
  return { after: [entry], named, runs, element, forgotten: [], missing: [], repairs };
}

/** The runs from which `sourcesOf` finds this source again when the rerun starts. */
function runsToName(source: Source, isAlarm: boolean): readonly Awaitable[] {
  const { after, named, runs, element, missing } = source;
  const { job, index } = after[0] as Entry;
  if (index !== undefined) {
    const reruns = named.lineage.unfinishedReruns.filter((run) => repeats(run, index));
    return [{ id: job as JobId, state: (element ?? named).state }, ...reruns];
  }
  const all = after.map(({ run }) => run);
  if (!runs.mayComplete && after.every(isRequiredRepair)) return all;
  // It fails for a deleted repair, rather than receive the elements that this had replaced.
  const isMissed = (run: Member): boolean =>
    runs.mayComplete ? missing.includes(run) : run.isPartial && isDeletedWork(run);
  // Apply accepts no dependency without a record, and the inputs are found through the others.
  const known = runs.runs.filter(({ order }) => order >= 0);
  return [...(isAlarm ? [] : all.filter(isMissed)), ...(known[0] ? known : [named])];
}

const waitFor = (run: Awaitable, when: Dependency["when"]): Dependency => ({
  job: run.id,
  when: isJobFinished(run) ? "any" : when,
});

/** Of several conditions on one job, the strictest. Only `failure` makes a failure handler. */
function conditionOf(after: readonly Entry[], written: WrittenConditions): Dependency["when"] {
  const own = after.filter(({ when }) => when !== "any");
  const all = own[0] ? own : after.flatMap(({ job }) => written(job));
  return (all.find(excludesFailure) ?? all[0])?.when ?? "any";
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

/** The job with this id, or its record, if it belongs to another user. */
function privateRecord(view: ClusterView, dependent: Dependent, id: JobId) {
  const record = view.jobs.get(id) ?? view.expired(id);
  return record?.principal && !mayAccess(dependent, record) ? record : undefined;
}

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

const startOf = ({ siblings }: Member): number => siblings[0]?.order ?? 0;

const repeats = (run: Member, index: number | undefined): boolean =>
  index !== undefined && run.isPartial && (shapeOf(run)?.only.includes(index) ?? true);

const isRepair = (run: Member): boolean => run.isPartial && run !== run.siblings[0];

const isCompletedRepair = (run: Member): boolean => isRepair(run) && run.state === "completed";

const isDeletedWork = (run: Member): boolean =>
  isForgotten(run) && (run.elements?.completed ?? 0) > 0;

const isRequiredRepair = ({ when, run, index }: Entry): boolean =>
  index === undefined &&
  excludesFailure({ when }) &&
  isRepair(run) &&
  (run.state === "completed" || !isJobFinished(run));

/** A deleted element that has been rerun stays in its lineage, like a partial run. */
function elementIndex(view: ClusterView, id: JobId, run: Member): number | undefined {
  const { lacksRecord, isPartial, earlier, lineage } = run;
  const links = view.jobs.get(id)?.links;
  if (links?.array) return links.index;
  if (!lacksRecord || !isPartial || earlier === null) return undefined;
  return lineage.runs
    .flatMap((one) => (one.earlier === run ? (shapeOf(one)?.only ?? []) : []))
    .find((index) => elementId(earlier.id, index) === run.id);
}
