import type { Input, StdoutInput } from "../../model/blobs/manifest.ts";
import { leavesFiles, resultName } from "../../model/files/artifact-paths.ts";
import { keepsFiles } from "../../model/files/outputs.ts";
import type { JobId } from "../../model/ids.ts";
import { lacksItems } from "../../model/job-fields/items-from.ts";
import { type Dependency, STDOUT_RESULT } from "../../model/job-spec.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { isArray, isSkipped } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { writtenConditions } from "../../state/lineage/conditions.ts";
import { dependentOf, type Source, sourcesOf } from "../../state/lineage/dependency-runs.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { type Run, shapeOf } from "../../state/lineage/run.ts";

/** A job or element whose files a dependent job finds in `directory`. */
export type Producer = {
  readonly jobId: JobId;
  readonly directory: string;
  /** Null if it never ran, or if its record has been deleted. */
  readonly attempt: Attempt | null;
  readonly isCompleted: boolean;
  /** An element that has been deleted, with any files that it had. */
  readonly isRemoved: boolean;
  /** The name of its result file; empty = none. */
  readonly result: string;
  readonly isAwaited?: boolean;
};

export type JobInput = Input<Producer> & {
  /** The stored runs that it comes from, oldest first. */
  readonly runs: readonly Job[];
};

type Parts = Omit<JobInput, "directory" | "isRequired">;

/** The runs that stand for the dependencies of a job, with the `repairs` that it requires. */
export function jobSources(
  view: ClusterView,
  job: Job,
  after = specOf(job.spec).after,
): readonly Source[] {
  const isAwaited = awaitedTest(view, job);
  // A rerun of a failure handler or `finally` step names an array with its repairs, and must run.
  return sourcesOf(view, dependentOf(view, job), after).map((source) =>
    source.repairs.length === 0 || namesOnlyRepairs(source) || isAwaited(source)
      ? source
      : { ...source, repairs: [] },
  );
}

/** The names of the dependencies whose success a rerun goes without, as they will not complete. */
export function unmetSources(
  view: ClusterView,
  rerun: Job,
  sources = jobSources(view, rerun),
): string[] {
  const isUnmet = (source: Source): boolean => {
    const { element, named, runs, repairs } = source;
    if (element === undefined)
      return !runs.mayComplete && !(repairs[0] && namesOnlyRepairs(source));
    const isOpen = !isJobFinished(element) || named.lineage.unfinishedReruns.length > 0;
    return !isOpen && !isCompleted(element);
  };
  return sources
    .filter(isUnmet)
    .filter(awaitedTest(view, rerun))
    .map((source) => {
      const producer = producerJob(source);
      return (producer && specOf(producer.spec).name) || source.named.id;
    });
}

/** The job then receives only their elements. */
const namesOnlyRepairs = ({ after, repairs }: Source): boolean => repairs.length === after.length;

/** The stored job whose spec describes the files of a source. */
export const producerJob = ({ element, runs }: Source): Job | undefined => element ?? runs.job;

/** What a job receives from the dependencies that still exist (see `removed-input.ts`). */
export function jobInputs(view: ClusterView, job: Job): readonly JobInput[] {
  const itemsFrom = specOf(job.spec).array?.itemsFrom;
  const isAwaited = awaitedTest(view, job);
  return jobSources(view, job).flatMap((source) => {
    const producer = producerJob(source);
    if (producer === undefined || !leavesFiles(specOf(producer.spec))) return [];
    const listsItems = source.after.some(({ job: id }) => id === itemsFrom);
    const input = sourceInput(view, source, { producer, listsItems });
    return { ...input, isRequired: !input.isOptional && isAwaited(source) };
  });
}

/** What a source that leaves files or a result passes on. */
export function sourceInput(
  view: ClusterView,
  source: Source,
  { producer, listsItems }: { readonly producer: Job; readonly listsItems: boolean },
): Omit<JobInput, "isRequired"> {
  const directory = inputDirectoryName(source.element ?? source.runs.full.job ?? producer);
  const isNeeded = source.after.some((dependency) => needsSuccess(view, dependency));
  const input: Parts = isArray(producer)
    ? elementParts(view, source, { producer, directory })
    : {
        runs: [producer],
        parts: [partOf(view, producer, directory)],
        isList: false,
        // A restore makes a completed job pending again, and it may then fail.
        isOptional: isJobFinished(producer) && producer.state !== "completed" && !isNeeded,
      };
  return { ...input, directory, stdout: stdoutInput(input, listsItems) };
}

/** A skipped job that meets `not_failed` has nothing to pass on. */
function needsSuccess(view: ClusterView, { job: id, when }: Dependency): boolean {
  if (when !== "not_failed") return when === "success";
  return !isSkipped(view.jobs.get(id as JobId) ?? { reason: "" });
}

function stdoutInput({ runs }: Parts, listsItems: boolean): StdoutInput | undefined {
  const specs = runs.map(({ spec }) => specOf(spec));
  if (specs.some(({ result }) => result !== STDOUT_RESULT)) return undefined;
  return {
    isText: specs.at(-1)?.resultFormat === "text",
    hasArtifacts: specs.some(keepsFiles),
    ...(specs.some(({ outputs }) => outputs) && { hasOutputs: true }),
    listsItems,
  };
}

/** Whether the job, or the job that it repeats, needs the success of a source. */
function awaitedTest(view: ClusterView, job: Job): (source: Source) => boolean {
  const written = writtenConditions(view, job);
  const isNeeded = (dependency: Dependency): boolean => needsSuccess(view, dependency);
  return ({ after }) => after.some((one) => isNeeded(one) || written(one.job).some(isNeeded));
}

/** Each element comes from the newest run in which it completed, or else from its latest. */
function elementParts(
  view: ClusterView,
  source: Source,
  { producer, directory }: { readonly producer: Job; readonly directory: string },
): Parts {
  const { runs, repairs } = source;
  const spec = specOf(producer.spec);
  const repaired = new Set(repairs.flatMap((run) => shapeOf(run)?.only ?? []));
  const isPartial = repaired.size > 0 && namesOnlyRepairs(source);
  const isComplete = runs.isComplete || isPartial;
  const indexes = isPartial ? [...repaired].sort((a, b) => a - b) : runs.indexes;
  const partAt = (index: number): Producer => {
    const run = runs.runs.length === 1 ? runs.full : suppliedBy(view, runs, index);
    const element = view.element(run.id, index);
    if (element && run.job) return partOf(view, element, `${directory}/${index}`);
    const jobId = run.job ? elementId(run.id, index) : run.id;
    const isDone = isComplete || runs.elementState(index, run) === "completed";
    return {
      jobId,
      directory: `${directory}/${index}`,
      attempt: null,
      isCompleted: isDone,
      isRemoved: isDone && view.expired(elementId(run.id, index))?.outputs !== "none",
      result: resultName(spec),
    };
  };
  const parts = indexes.map((index) => {
    const part = partAt(index);
    return repaired.has(index) && part.isCompleted ? { ...part, isAwaited: true } : part;
  });
  const isList = spec.result !== "" && (!lacksItems(spec.array) || isSkipped(producer));
  return { runs: runs.jobs, parts, isList, isOptional: !isComplete };
}

/** An element that never ran replaces nothing. */
function suppliedBy(view: ClusterView, runs: Generation, index: number): Run {
  const latest = runs.runWith(index);
  const hasRun = view.element(latest.id, index)?.run?.attempt ?? 0;
  return runs.completedRunWith(index) ?? (hasRun > 0 ? latest : runs.full);
}

function partOf(view: ClusterView, job: Job, directory: string): Producer {
  return {
    jobId: job.id,
    directory,
    attempt: view.attemptsOf(job.id).findLast(({ state }) => state === "exited") ?? null,
    isCompleted: isCompleted(job),
    isRemoved: false,
    result: resultName(specOf(job.spec)),
  };
}

const isCompleted = ({ state }: Job): boolean => state === "completed";

const inputDirectoryName = ({ id, spec }: Job): string =>
  specOf(spec).name.replaceAll("/", "-") || id;
