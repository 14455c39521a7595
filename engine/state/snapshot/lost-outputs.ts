import { leavesFiles } from "../../model/files/artifact-paths.ts";
import type { JobId } from "../../model/ids.ts";
import { secretsOf } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import { ownerRights } from "../access/owner-rights.ts";
import type { Attempt, ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { indexesOf } from "../jobs/element-id.ts";
import { isElement } from "../jobs/job-kinds.ts";
import { removedOutputs } from "../jobs/removed-outputs.ts";
import { specOf } from "../jobs/spec-of.ts";
import { newerRun } from "../lineage/latest-runs.ts";
import { SECRET } from "../secrets/secret.ts";
import { blobsOfRecord, neededUploads } from "../uploads/pinned-uploads.ts";
import { archiveHashes } from "../uploads/upload-list.ts";
import { outlivesNodes } from "./restore-objects.ts";

/** Bounds the recursion. The jobs of a longer chain are not run again. */
const CHAIN_MAX = 1_000;

/** The dependencies that have left artifacts or a result for `job` on nodes only. */
export function producersOf(view: ClusterView, job: Job): readonly Job[] {
  if (isElement(job)) return [];
  return specOf(job.spec).after.flatMap(({ job: id }) => {
    const producer = view.jobs.get(id as JobId);
    const isRead = producer !== undefined && mayAccess(job, producer);
    return isRead && hasOutputs(view, producer) && !isInObjectStore(view, producer)
      ? [producer]
      : [];
  });
}

/**
 * The completed jobs that a restore runs again, because unfinished jobs need their outputs. Like the
 * leader after the loss of a node, it leaves out jobs whose spec forbids a second run.
 */
export function jobsToRepeat(view: ClusterView, uploads: ReadonlySet<string>): ReadonlySet<JobId> {
  const known = new Map<JobId, boolean>();
  const canRepeat = (job: Job, depth: number): boolean => {
    const can =
      known.get(job.id) ??
      (depth < CHAIN_MAX &&
        isRepeatable(view, job, uploads) &&
        producersOf(view, job).every((producer) => canRepeat(producer, depth + 1)));
    known.set(job.id, can);
    return can;
  };
  // The elements of a running array cannot be blocked again: they wait in their slots, with its key.
  const startsAtOnce = (job: Job): boolean =>
    specOf(job.spec).concurrency === null && producersOf(view, job).length === 0;
  const waiting = unfinishedJobs(view).filter((job) =>
    producersOf(view, job).every(
      (producer) => canRepeat(producer, 0) && (job.state === "pending" || startsAtOnce(producer)),
    ),
  );
  return new Set([...allProducersOf(view, waiting)].map(({ id }) => id));
}

/**
 * The uploads that a restored cluster needs, also for the jobs that it may run again. Each has the
 * hashes of its archives.
 */
export function uploadsToBackUp(view: ClusterView): ReadonlyMap<string, ReadonlySet<string>> {
  const hashes = new Set(neededUploads(view));
  for (const job of allProducersOf(view, unfinishedJobs(view)))
    for (const hash of blobsOfRecord(job.spec)) hashes.add(hash);
  return new Map(hashes.values().map((hash) => [hash, archiveHashes(view, [hash])]));
}

export function unfinishedJobs(view: ClusterView): readonly Job[] {
  return [...view.jobs.values()].filter((job) => !isJobFinished(job));
}

function allProducersOf(view: ClusterView, jobs: readonly Job[]): ReadonlySet<Job> {
  const found = new Set(jobs.flatMap((job) => producersOf(view, job)));
  // A set's iterator also visits what is added meanwhile.
  for (const job of found) for (const producer of producersOf(view, job)) found.add(producer);
  return found;
}

function hasOutputs(view: ClusterView, job: Job): boolean {
  if (!leavesFiles(specOf(job.spec))) return false;
  const elements = job.links?.elements ?? null;
  if (elements !== null) return elements.completed + elements.failed > 0;
  return isJobFinished(job) && view.attemptsOf(job.id).some(({ state }) => state === "exited");
}

function isInObjectStore(view: ClusterView, job: Job): boolean {
  const { array } = specOf(job.spec);
  const jobs =
    array === null ? [job] : indexesOf(array).flatMap((at) => view.element(job.id, at) ?? []);
  const attempts = jobs.flatMap(
    ({ id }) => view.attemptsOf(id).findLast(({ state }) => state === "exited") ?? [],
  );
  const isStored = ({ id }: Attempt): boolean => outlivesNodes(view, view.blobs.of(id, "files"));
  return attempts.length > 0 && attempts.every(isStored);
}

function isRepeatable(view: ClusterView, job: Job, uploads: ReadonlySet<string>): boolean {
  const spec = specOf(job.spec);
  return (
    job.state === "completed" &&
    spec.array === null &&
    !spec.once &&
    !spec.interactive &&
    spec.approve === "" &&
    spec.onLost === "rerun" &&
    // Dependents read the outputs of the newest rerun instead.
    newerRun(view, job) === undefined &&
    archiveHashes(view, [spec.upload]).isSubsetOf(uploads) &&
    spec.after.every(({ job: id }) => removedOutputs(view, job, id as JobId) === "none") &&
    secretsOf(spec).every((name) => view.records(SECRET).has(name)) &&
    ownerRights(view, job.principal).maySubmit
  );
}
