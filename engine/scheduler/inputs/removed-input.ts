import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import type { Owned } from "../../security/ownership.ts";
import { elementId } from "../../state/arrays/element-id.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isArray } from "../../state/flows/job-relations.ts";
import { earlierRun } from "../../state/flows/rerun-links.ts";
import { removedOutputs } from "../../state/jobs/removed-outputs.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isOrphan } from "./group-reruns.ts";
import { dependencyRuns, type JobInput } from "./job-inputs.ts";

/** A removed job or element, and the directory of its files if that is still known. */
export type RemovedInput = { readonly jobId: JobId; readonly directory: string | null };

/** The first required input of a job that was removed, and that no rerun has replaced. */
export function removedInput(
  view: ClusterView,
  job: Job,
  inputs: readonly JobInput[],
): RemovedInput | null {
  const required = inputs.filter(({ isOptional }) => !isOptional);
  const element = required.flatMap(({ parts }) => parts).find(({ isRemoved }) => isRemoved);
  if (element !== undefined) return element;
  const removed = specOf(job.spec).after.filter(({ job: id }) => !view.jobs.has(id as JobId));
  for (const dependency of removed) {
    const jobId = dependency.job as JobId;
    const successor =
      inputs.find(({ runs }) => runs.some((run) => isRerun(view, run, jobId))) ??
      possibleSuccessor(view, jobId, inputs);
    const isMissing = successor
      ? isIncomplete(view, dependency, successor)
      : removedOutputs(view, job, jobId) === "some";
    if (isMissing) return { jobId, directory: successor?.directory ?? null };
  }
  return null;
}

/** A removed dependency of which it is not recorded whether it had files or a result. */
export function uncertainDependency(
  view: ClusterView,
  owner: Owned,
  after: readonly Dependency[],
): JobId | null {
  const isUncertain = (id: JobId): boolean =>
    removedOutputs(view, owner, id) === "unknown" && dependencyRuns(view, owner, id).length === 0;
  return after.map(({ job }) => job as JobId).find(isUncertain) ?? null;
}

/** Once the runs between them are removed too, a partial rerun may belong to any failed job. */
function possibleSuccessor(
  view: ClusterView,
  removed: JobId,
  inputs: readonly JobInput[],
): JobInput | undefined {
  if (view.expired(removed)?.state === "completed") return undefined;
  return inputs.find(({ runs }) => runs.every((run) => isOrphan(view, run)));
}

/** Whether `run` descends from the removed job, or from one of its elements. */
function isRerun(view: ClusterView, run: Job, removed: JobId): boolean {
  const seen = new Set([run.id]);
  for (const id of seen) {
    const earlier = earlierRun(view, id);
    const job = view.jobs.get(id);
    const [index] = (job && specOf(job.spec).array?.only) ?? [];
    if (earlier === removed) return true;
    if (index !== undefined && earlier === elementId(removed, index)) return true;
    if (earlier !== undefined) seen.add(earlier);
  }
  return false;
}

/** Whether the reruns of a removed job leave a gap. A partial rerun has only some elements. */
function isIncomplete(view: ClusterView, removed: Dependency, { runs, parts }: JobInput): boolean {
  const last = runs.at(-1);
  const hasCompleted =
    view.expired(removed.job as JobId)?.state === "completed" ||
    (removed.when !== "failure" && runs.some(({ state }) => state === "completed"));
  const count = last !== undefined && isArray(last) ? (specOf(last.spec).array?.count ?? 0) : 1;
  return hasCompleted && parts.filter(({ isCompleted }) => isCompleted).length < count;
}
