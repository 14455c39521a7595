import { type BlobId, uploadBlob } from "../../../../engine/model/blobs/blob-id.ts";
import { type Index, type NodeId, parseAttemptId } from "../../../../engine/model/ids.ts";
import { BLOB, type BlobRecord } from "../../../../engine/state/blobs/blob.ts";
import type { ClusterView, Job } from "../../../../engine/state/cluster-state.ts";
import { isJobFinished } from "../../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { must } from "../../checker.ts";
import type { SimTask } from "../../node/sim-task.ts";
import { sentArchives } from "../../store/blob-disk.ts";
import { taskBlobs } from "../../store/task-data.ts";

const NAME = "referenced data stays";

/** A node deletes no copy that the cluster counts on. */
export function mustNotBeHolder(view: ClusterView, nodeId: NodeId, id: BlobId): void {
  const isHolder = view.records(BLOB).get(id)?.holders.includes(nodeId) ?? false;
  must(!isHolder, NAME, () => `${nodeId} deletes ${id}, and is recorded as its holder`);
}

/** A task host forgets a task only when its data is recorded, or its job is deleted. */
export function mustBeRecorded(view: ClusterView, task: SimTask): void {
  const { attemptId } = task.request;
  const attempt = view.attempt(attemptId);
  if (attempt?.fence !== task.request.fence || !view.nodes.has(attempt.nodeId)) return;
  for (const { content } of taskBlobs(task)) {
    const isRecorded = view.blobs.of(attemptId, content) !== undefined;
    must(isRecorded, NAME, () => `${attemptId} is removed before its ${content} is stored`);
  }
}

/** A record is deleted only after every job that refers to it. O(jobs) */
export function mustBeUnreferenced(view: ClusterView, { id, attemptId }: BlobRecord): void {
  const job =
    attemptId === ""
      ? [...view.jobs.values()].find(({ spec }) =>
          sentArchives(uploadBlob(specOf(spec).upload)).includes(id),
        )
      : view.jobs.get(parseAttemptId(attemptId).jobId);
  must(job === undefined, NAME, () => `the record of ${id} is deleted before job ${job?.id}`);
}

/** Files are not trimmed, at `index`, while a job that was submitted earlier waits for them. O(jobs) */
export function mustBeUnneeded(view: ClusterView, blob: BlobRecord, index: Index): void {
  const { id, content, attemptId } = blob;
  if (content !== "files" || attemptId === "") return;
  const { jobId } = parseAttemptId(attemptId);
  const writer = view.jobs.get(jobId);
  const producer = writer?.links?.array || jobId;
  // No job receives the elements that outlive their array.
  if (!view.jobs.has(producer)) return;
  const waits = (job: Job): boolean =>
    !isJobFinished(job) &&
    job.submittedIndex < index &&
    job.principal === writer?.principal &&
    specOf(job.spec).after.some((before) => before.job === producer);
  const reader = [...view.jobs.values()].find(waits);
  must(reader === undefined, NAME, () => `${id} is trimmed, but ${reader?.id} needs it`);
}
