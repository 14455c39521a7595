import { leavesFiles, resultName } from "../../model/artifact-paths.ts";
import type { Input } from "../../model/blobs/manifest.ts";
import type { JobId } from "../../model/ids.ts";
import { isListedAtStart, lacksItems } from "../../model/job-fields/items-from.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { expiredElement } from "../../state/flows/displaced-elements.ts";
import { indexesOf } from "../../state/flows/element-id.ts";
import { isSkipped } from "../../state/flows/skip-step.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/** A job or element whose files a dependent job finds in `directory`. */
export type Producer = {
  readonly directory: string;
  /** Null if it never ran, or if its record has been deleted. */
  readonly attempt: Attempt | null;
  readonly isCompleted: boolean;
  /** The name of its result file; empty = none. */
  readonly result: string;
};

/** Only dependencies of the same user count: the files of other users' jobs are private. */
export function jobInputs(view: ClusterView, job: Job): readonly Input<Producer>[] {
  const runs = specOf(job.spec).after.flatMap((dependency) => {
    const before = view.jobs.get(dependency.job as JobId);
    return before !== undefined && mayAccess(job, before) ? runsOf(view, before) : [];
  });
  const withFiles = [...new Set(runs)].filter(({ spec }) => leavesFiles(specOf(spec)));
  const required = requiredDirectories(view, job);
  return [...Map.groupBy(withFiles, directoryOf)].flatMap(([directory, sources]) => {
    const common = { directory, isRequired: required.has(directory) };
    const arrays = sources.filter(isArray);
    const inputs = sources
      .filter((source) => !isArray(source))
      .map((source) => ({ ...common, parts: [partOf(view, source, directory)], isList: false }));
    return arrays.length === 0 ? inputs : [...inputs, { ...common, ...elementsOf(view, arrays) }];
  });
}

/** Includes completed reruns. For a single job, only the last run counts. */
function runsOf(view: ClusterView, job: Job): readonly Job[] {
  const again = view
    .rerunsOf(job.id)
    .filter((run) => mayAccess(job, run) && run.state === "completed");
  return isArray(job) ? [job, ...again] : [job, ...again].slice(-1);
}

/** A rerun waits for `any` outcome of finished jobs, so the conditions of earlier runs count. */
function requiredDirectories(view: ClusterView, job: Job): ReadonlySet<string> {
  const directories = new Set<string>();
  const seen = new Set([job]);
  for (const { spec, links } of seen) {
    for (const { job: id, when } of specOf(spec).after) {
      const before = when === "success" ? view.jobs.get(id as JobId) : undefined;
      if (before !== undefined) directories.add(directoryOf(before));
    }
    const earlier = view.jobs.get((links?.array || links?.rerunOf || "") as JobId);
    if (earlier !== undefined) seen.add(earlier);
  }
  return directories;
}

/** An element of a later run replaces the one with the same index. */
function elementsOf(
  view: ClusterView,
  runs: readonly Job[],
): Pick<Input<Producer>, "parts" | "isList"> {
  const parts = new Map<number, Producer>();
  let isList = false;
  for (const run of runs.toSorted((a, b) => view.orderOf(a.id) - view.orderOf(b.id))) {
    const { array, result } = specOf(run.spec);
    if (array === null) continue;
    // A full run that read its items again may have fewer of them.
    if (isListedAtStart(array) && array.only.length === 0) parts.clear();
    isList = result !== "" && (!lacksItems(array) || isSkipped(run));
    for (const index of indexesOf(array)) {
      const part = elementPart(view, run, index);
      parts.set(index, laterOf(parts.get(index), part));
    }
  }
  return { parts: [...parts].sort(([a], [b]) => a - b).map(([, part]) => part), isList };
}

/** An element that never ran replaces nothing. */
const laterOf = (earlier: Producer | undefined, later: Producer): Producer =>
  later.attempt !== null || later.isCompleted ? later : (earlier ?? later);

function elementPart(view: ClusterView, array: Job, index: number): Producer {
  const directory = `${directoryOf(array)}/${index}`;
  const element = view.element(array.id, index);
  if (element !== undefined) return partOf(view, element, directory);
  const isCompleted =
    array.state === "completed" || expiredElement(view, array, index)?.state === "completed";
  return { directory, attempt: null, isCompleted, result: resultName(specOf(array.spec)) };
}

function partOf(view: ClusterView, job: Job, directory: string): Producer {
  return {
    directory,
    attempt: view.attemptsOf(job.id).findLast(({ state }) => state === "exited") ?? null,
    isCompleted: job.state === "completed",
    result: resultName(specOf(job.spec)),
  };
}

const directoryOf = ({ id, spec }: Job): string => specOf(spec).name.replaceAll("/", "-") || id;

/** An element has the spec of its array, but is a single job. */
const isArray = ({ spec, links }: Job): boolean => specOf(spec).array !== null && !links?.array;
