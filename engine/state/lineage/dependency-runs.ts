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
import { isForgotten, type Member } from "./lineage.ts";
import { isRecomputation, shapeOf } from "./run.ts";

/** A step ignores reruns in other flows, because their code or data may differ. */
export type Dependent = Owned & { readonly isStep: boolean };

/** The runs whose files stand for a dependency. */
export type Source = {
  /** The entries of `after` that it stands for. A rerun lists several runs of one job. */
  readonly after: readonly Dependency[];
  /** The newest of the runs that they name. */
  readonly named: Member;
  /** The usable generation if there is one, and otherwise that of `named`. */
  readonly runs: Generation;
  /** For a dependency on one element: its newest completed run, or itself. */
  readonly element: Job | undefined;
  /** Its full run and its named runs, if they have been deleted and no longer count. */
  readonly forgotten: readonly Member[];
  /** The named runs that are completed partial reruns, if `runs` is incomplete. */
  readonly repairs: readonly Member[];
};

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
    const record = view.jobs.get(id) ?? view.expired(id);
    if (record?.principal && !mayAccess(dependent, record)) return [];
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
      return { after: [dependency], named, runs, element: newest, forgotten: [], repairs: [] };
    });
    const wholes = same.filter(
      ({ element, deletedIndex }) => (element ?? deletedIndex) === undefined,
    );
    // The rerun of an element is an array of one, which the element's dependents only wait for.
    if (wholes.every(({ run }) => run.isPartial) && elements.length > 0) return elements;
    const all = wholes.map(({ run }) => run);
    const named = all.reduce(inNewerGeneration);
    const runs =
      usableRuns(view, dependent, named) ??
      overtakenRuns(view, all) ??
      named.lineage.generationOf(named);
    const listed = [memberOf(view, runs.full.id, dependent), ...all];
    const forgotten = listed.filter(
      (run) => run.siblings[0]?.id === runs.full.id && isForgotten(run),
    );
    const repairs = runs.isComplete ? [] : all.filter((run) => isCompletedRepair(run, named));
    const dependencies = wholes.map(({ dependency }) => dependency);
    const whole = { after: dependencies, named, runs, element: undefined, forgotten, repairs };
    return [...elements, whole];
  });
}

/**
 * The dependencies of a rerun: for each, the newest generation that has completed or still may, and
 * for an alarm the latest. A finished run does not block the job again, whatever its outcome.
 */
export function rerunDependencies(
  view: ClusterView,
  dependent: Dependent,
  after: readonly Dependency[],
): readonly Dependency[] {
  const again = new Map<string, Dependency>();
  for (const { job, when } of after) {
    for (const { id, state } of awaitedRuns(view, dependent, { job, when })) {
      again.set(id, { job: id, when: isJobFinished({ state }) ? "any" : when });
    }
  }
  return [...again.values()];
}

/** The dependencies of a job. A rerun waits for `any` outcome, but an alarm stays an alarm. */
export function withAlarms(view: ClusterView, job: Job): readonly Dependency[] {
  const lineageId = (id: string): JobId => memberOf(view, id, job).lineage.first.id;
  const { step, lineage } = memberOf(view, job.id);
  const alarms = [step, lineage.first]
    .flatMap((run) => (run.job ? specOf(run.job.spec).after : []))
    .flatMap(({ job: id, when }) => (when === "failure" ? lineageId(id) : []));
  return specOf(job.spec).after.map((one) =>
    one.when === "any" && alarms.length > 0 && alarms.includes(lineageId(one.job))
      ? { ...one, when: "failure" }
      : one,
  );
}

function awaitedRuns(
  view: ClusterView,
  dependent: Dependent,
  { job: id, when }: Dependency,
): readonly Pick<Job, "id" | "state">[] {
  const record = view.jobs.get(id as JobId) ?? view.expired(id as JobId);
  if (record?.principal && !mayAccess(dependent, record)) return [record];
  const named = memberOf(view, id, dependent);
  const element = elementOf(view, id as JobId);
  const index = element?.links?.index ?? deletedIndexOf(named);
  if (index !== undefined) {
    const repeats = ({ job, isPartial }: Member): boolean =>
      isPartial && !!job && !!specOf(job.spec).array?.only.includes(index);
    return [element ?? named, ...named.lineage.unfinishedReruns.filter(repeats)];
  }
  const candidates = startingPoints(view, dependent, named);
  const awaitable =
    when === "failure" ? [] : candidates.flatMap((run) => run.lineage.awaitable(run) ?? []);
  const { runs } = awaitable.at(-1) ?? (candidates.at(-1) ?? named).lineage.latest();
  // Apply accepts no dependency without a record, and the inputs are found through the others.
  const known = runs.filter((run) => run.order >= 0);
  return known.length > 0 ? known : [named];
}

const usableRuns = (view: ClusterView, dependent: Dependent, named: Member) =>
  startingPoints(view, dependent, named)
    .flatMap((run) => run.lineage.usable(run) ?? [])
    .at(-1);

/**
 * A full rerun can be committed while a partial one is being submitted, which then amends the new
 * generation. A job that names the partial rerun and what it was to repair receives those together.
 */
function overtakenRuns(view: ClusterView, named: readonly Member[]): Generation | undefined {
  const late = named.filter(
    ({ isPartial, earlier, siblings }) =>
      isPartial &&
      siblings !== earlier?.siblings &&
      named.some((one) => one.siblings === earlier?.siblings),
  );
  const repaired = late[0]?.earlier;
  if (!repaired || [repaired, ...late].some(isForgotten)) return undefined;
  const { lineage } = repaired;
  const restoresLate = (run: Member): boolean =>
    isRecomputation(run) &&
    late.some((one) => one === run.earlier) &&
    run.job?.state === "completed";
  const runs = [
    ...lineage.generationOf(repaired).runs,
    ...late,
    ...lineage.runs.filter(restoresLate),
  ];
  const together = new Generation(
    view,
    [...new Set(runs)].sort((a, b) => a.order - b.order),
  );
  return together.isComplete ? together : undefined;
}

const startingPoints = (view: ClusterView, { isStep }: Dependent, named: Member) =>
  isStep
    ? [named]
    : laterLineages(view, named).map((one) => (one === named.lineage ? named : one.first));

const inNewerGeneration = (one: Member, other: Member): Member =>
  (other.siblings[0]?.order ?? 0) > (one.siblings[0]?.order ?? 0) ? other : one;

const isCompletedRepair = (run: Member, { siblings }: Member): boolean =>
  run.isPartial && run.state === "completed" && siblings.indexOf(run) > 0;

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
  const source = { after: [dependency], named, forgotten: [] };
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
