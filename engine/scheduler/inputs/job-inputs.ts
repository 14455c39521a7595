import { leavesFiles, resultName } from "../../model/artifact-paths.ts";
import type { Input, StdoutInput } from "../../model/blobs/manifest.ts";
import type { JobId } from "../../model/ids.ts";
import { hasOtherItems, isListedAtStart, lacksItems } from "../../model/job-fields/items-from.ts";
import { type ArraySpec, type Dependency, STDOUT_RESULT } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import { expiredElement } from "../../state/arrays/displaced-elements.ts";
import { elementId, indexesOf } from "../../state/arrays/element-id.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isArray } from "../../state/flows/job-relations.ts";
import { isSkipped } from "../../state/flows/skip-step.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { withElementReruns } from "./element-reruns.ts";
import { groupReruns } from "./group-reruns.ts";
import { type Dependent, replacingRuns } from "./replacing-runs.ts";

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
};

export type JobInput = Input<Producer> & {
  /** The job, or an array and its reruns, oldest first. */
  readonly runs: readonly Job[];
};

type Source = Omit<JobInput, "directory" | "isRequired">;

/** What a job receives from the dependencies that still exist (see `removed-input.ts`). */
export function jobInputs(view: ClusterView, job: Job): readonly JobInput[] {
  const { after, array } = specOf(job.spec);
  const all = new Set(after.flatMap(({ job: id }) => dependencyRuns(view, job, id as JobId)));
  const withFiles = withElementReruns(view, after, all).filter(({ spec }) =>
    leavesFiles(specOf(spec)),
  );
  const unawaited = unawaitedDirectories(view, job, withFiles);
  const awaited = new Set(after.flatMap((one) => (needsSuccess(view, one) ? one.job : [])));
  const itemsSource = dependencyRuns(view, job, (array?.itemsFrom ?? "") as JobId).at(-1);
  return [...Map.groupBy(withFiles, inputDirectoryName)].flatMap(([directory, sources]) => {
    const inputs: Source[] = sources
      .filter((source) => !isArray(source))
      .map((source) => ({
        runs: [source],
        parts: [partOf(view, source, directory)],
        isList: false,
        // A restore makes a completed job pending again, and it may then fail.
        isOptional:
          isJobFinished(source) && source.state !== "completed" && !awaited.has(source.id),
      }));
    const arrays = groupReruns(view, sources.filter(isArray));
    inputs.push(...arrays.map((runs) => elementSource(view, withoutOtherLists(runs))));
    const isAwaited = !unawaited.has(directory);
    return inputs.map((one) => ({
      ...one,
      directory,
      isRequired: isAwaited && !one.isOptional,
      stdout: stdoutInput(one, itemsSource),
    }));
  });
}

/** A skipped job that meets `not_failed` has nothing to pass on. */
function needsSuccess(view: ClusterView, { job: id, when }: Dependency): boolean {
  if (when !== "not_failed") return when === "success";
  return !isSkipped(view.jobs.get(id as JobId) ?? { reason: "" });
}

function stdoutInput({ runs }: Source, itemsSource: Job | undefined): StdoutInput | undefined {
  const specs = runs.map(({ spec }) => specOf(spec));
  if (specs.some(({ result }) => result !== STDOUT_RESULT)) return undefined;
  return {
    isText: specs.at(-1)?.resultFormat === "text",
    hasArtifacts: specs.some(({ artifacts }) => artifacts.length > 0),
    listsItems: runs.at(-1) === itemsSource,
  };
}

/**
 * The runs whose files stand for a dependency, oldest first: the job and its completed reruns. For
 * a single job, only the last counts. The files of another user's job are private.
 */
export function dependencyRuns(view: ClusterView, owner: Dependent, id: JobId): readonly Job[] {
  const job = view.jobs.get(id);
  if (job !== undefined && !mayAccess(owner, job)) return [];
  const again = replacingRuns(view, owner, id);
  const runs = job ? [job, ...again] : again;
  return runs[0] !== undefined && isArray(runs[0]) ? runs : runs.slice(-1);
}

/** A rerun waits for `any` outcome of finished jobs, so the conditions of earlier runs count. */
function unawaitedDirectories(
  view: ClusterView,
  job: Job,
  sources: readonly Job[],
): ReadonlySet<string> {
  const directories = new Set(sources.map(inputDirectoryName));
  const seen = new Set([job]);
  for (const { spec, links } of seen) {
    for (const one of specOf(spec).after.filter((edge) => needsSuccess(view, edge))) {
      const runs = dependencyRuns(view, job, one.job as JobId);
      for (const run of runs) directories.delete(inputDirectoryName(run));
    }
    const earlier = view.jobs.get((links?.array || links?.rerunOf || "") as JobId);
    if (earlier !== undefined && directories.size > 0) seen.add(earlier);
  }
  return directories;
}

/** Drops the partial runs that repeat elements of another list than the full run before them. */
function withoutOtherLists(runs: readonly Job[]): readonly Job[] {
  let full: ArraySpec | null = null;
  return runs.filter(({ spec }) => {
    const { array } = specOf(spec);
    if (array?.only.length === 0) full = array;
    return !hasOtherItems(array, full);
  });
}

/**
 * An element of a later run replaces the one with the same index. An array that failed counts as
 * completed when reruns have completed its other elements.
 */
function elementSource(view: ClusterView, runs: readonly Job[]): Source {
  const byIndex = new Map<number, Producer>();
  let isList = false;
  for (const run of runs) {
    const { array, result } = specOf(run.spec);
    if (array === null) continue;
    // A full run may have fewer elements, or other items.
    if (array.only.length === 0 && (isListedAtStart(array) || array.count < byIndex.size))
      byIndex.clear();
    isList = result !== "" && (!lacksItems(array) || isSkipped(run));
    for (const [position, index] of indexesOf(array).entries()) {
      const part = elementPart(view, run, { position, index });
      byIndex.set(index, laterOf(byIndex.get(index), part));
    }
  }
  const parts = [...byIndex].sort(([a], [b]) => a - b).map(([, part]) => part);
  const isOptional = !runs.some(isCompleted) || !parts.every((part) => part.isCompleted);
  return { runs, parts, isList, isOptional };
}

/** An element that never ran replaces nothing, and only a completed one replaces a completed one. */
function laterOf(earlier: Producer | undefined, later: Producer): Producer {
  if (earlier === undefined || later.isCompleted) return later;
  return earlier.isCompleted || later.attempt === null ? earlier : later;
}

function elementPart(
  view: ClusterView,
  array: Job,
  { position, index }: { readonly position: number; readonly index: number },
): Producer {
  const directory = `${inputDirectoryName(array)}/${index}`;
  const element = view.element(array.id, index);
  if (element !== undefined) return partOf(view, element, directory);
  const expired = expiredElement(view, array, index);
  // Without a tombstone, an element that was created may have completed.
  const wasCreated = position < (array.links?.elements?.created ?? 0);
  const isDone = isCompleted(array) || (expired ? expired.state === "completed" : wasCreated);
  return {
    jobId: elementId(array.id, index),
    directory,
    attempt: null,
    isCompleted: isDone,
    isRemoved: isDone && expired?.outputs !== "none",
    result: resultName(specOf(array.spec)),
  };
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
