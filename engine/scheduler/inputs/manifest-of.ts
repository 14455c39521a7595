import { type BlobId, uploadBlob } from "../../model/blobs/blob-id.ts";
import {
  type BlobLocation,
  type InputPart,
  isOptionalPart,
  type Manifest,
  type ManifestAnswer,
  uploadLocations,
} from "../../model/blobs/manifest.ts";
import { neverStarted } from "../../model/jobs/run-facts.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { activeMillis } from "../../state/cluster/pause.ts";
import { predatesRestore } from "../../state/cluster/restored-index.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { uploadList } from "../../state/uploads/upload-list.ts";
import type { Situation } from "./availability.ts";
import { liveServers, locationOf } from "./blob-holders.ts";
import { indirectResults } from "./indirect-results.ts";
import { inputObstacle, partAvailability } from "./input-obstacle.ts";
import { type JobInput, jobInputs, type Producer } from "./job-inputs.ts";

/** Finds files that have no record. Null: none were left. A status: they are not there (yet). */
export type FindUnrecorded = (
  attempt: Attempt,
  directory: string,
) => BlobLocation | null | Exclude<ManifestAnswer, { status: "ready" }>;

/** Earlier starts that must have failed before a job is given up. */
const DECLINES_MIN = 2;

/** What the newest attempt of a job starts with, or why it cannot start. */
export function manifestOf(
  situation: Situation,
  job: Job,
  findUnrecorded: FindUnrecorded,
): ManifestAnswer {
  const isLastTry = hasWaitedEnough(situation, job);
  const answer = obstacleOf(situation, job) ?? collect(situation, job, findUnrecorded);
  if (answer.status === "ready") {
    const isRestored = predatesRestore(situation.view, originalRun(situation, job).submittedIndex);
    // A restore puts the uploads that it has on every server, so waiting would bring no other.
    const isHopeless =
      isRestored && uploadLocations(answer.manifest).some(({ sizeBytes }) => sizeBytes === 0);
    const uploadFailure = isHopeless ? "its upload was not restored: submit the job again" : "";
    return { ...answer, manifest: { ...answer.manifest, isLastTry, uploadFailure } };
  }
  return answer.status === "unavailable" && isLastTry ? { ...answer, status: "missing" } : answer;
}

/** A rerun has the upload of the job that it repeats. */
function originalRun({ view }: Situation, job: Job): Job {
  const run = memberOf(view, job.id);
  return run.earlier?.job ?? run.job ?? job;
}

function obstacleOf(situation: Situation, job: Job): ManifestAnswer | null {
  const obstacle = inputObstacle(situation, job);
  if (obstacle === null || obstacle.kind === "unknown") return null;
  if (obstacle.kind === "sealing") return { status: "pending", detail: obstacle.words };
  const mayCome = obstacle.recomputable.length + obstacle.reruns.length > 0;
  const status = obstacle.kind === "away" || mayCome ? "unavailable" : "missing";
  return { status, detail: obstacle.failure };
}

function collect(situation: Situation, job: Job, findUnrecorded: FindUnrecorded): ManifestAnswer {
  const { upload: hash } = specOf(job.spec);
  const indirect = indirectResults(situation, job);
  if (!indirect.ok) return { status: "missing", detail: indirect.error };
  const waiting = indirect.value.flatMap((input) => resultObstacle(situation, input) ?? []);
  const problems: ManifestAnswer[] = [...waiting];
  const partOf = (input: JobInput, producer: Producer): InputPart => {
    const { directory, isCompleted, result, isAwaited } = producer;
    const part = { directory, isCompleted, result, ...(isAwaited && { isAwaited }) };
    const files = filesOf(situation, { input, producer }, findUnrecorded);
    if (files === null && leftEmptyOutputs(situation, producer))
      return { ...part, files, isEmpty: true };
    if (files === null || "id" in files) return { ...part, files };
    if (!isOptionalPart(input, producer) || files.status === "pending") problems.push(files);
    return { ...part, files: null };
  };
  const usable = waiting.length === 0 ? indirect.value : [];
  const inputs = [...jobInputs(situation.view, job), ...usable].map((input) => {
    const { directory, isList, isRequired, isOptional, stdout } = input;
    const parts = input.parts.map((producer) => partOf(input, producer));
    return { directory, parts, isList, isRequired, isOptional, ...(stdout && { stdout }) };
  });
  const problem = problems.find(({ status }) => status !== "pending") ?? problems[0];
  const upload = locateUpload(situation, hash);
  return problem ?? { status: "ready", manifest: { ...upload, inputs, isLastTry: false } };
}

/** Only a direct dependency is computed again, so `inputObstacle` does not know these. */
function resultObstacle(situation: Situation, input: JobInput): ManifestAnswer | null {
  const kinds = new Set(
    input.parts.map((part) =>
      part.isRemoved ? "lost" : partAvailability(situation, input, part).kind,
    ),
  );
  const name = `the result of ${input.directory}`;
  if (kinds.has("lost") || kinds.has("trimmed") || kinds.has("incomplete"))
    return {
      status: "missing",
      detail: `${name} is no longer stored: rerun the flow from that step`,
    };
  if (kinds.has("away"))
    return { status: "unavailable", detail: `cannot read ${name}: its node is not responding` };
  return kinds.has("sealing")
    ? { status: "pending", detail: `waits for ${name} to be stored` }
    : null;
}

function leftEmptyOutputs({ view }: Situation, { jobId, isCompleted, attempt }: Producer): boolean {
  const job = view.jobs.get(jobId);
  const hasOutputs = job !== undefined && specOf(job.spec).outputs !== "";
  return hasOutputs && isCompleted && attempt?.fileReport?.patterns[0]?.storedCount === 0;
}

function locateUpload(situation: Situation, hash: string): Pick<Manifest, "upload" | "archives"> {
  if (hash === "") return { upload: null };
  const list = uploadList(situation.view, hash);
  if (list === undefined) return { upload: blobLocation(situation, uploadBlob(hash)) };
  const archives = list.archives.map((id) => blobLocation(situation, id));
  return { upload: { id: list.id, sizeBytes: 0, sources: [] }, archives };
}

function filesOf(
  situation: Situation,
  { input, producer }: { readonly input: JobInput; readonly producer: Producer },
  findUnrecorded: FindUnrecorded,
): ReturnType<FindUnrecorded> {
  const { attempt, directory } = producer;
  const availability = partAvailability(situation, input, producer);
  if (attempt === null || availability.kind === "none") return null;
  if (availability.kind !== "stored") return findUnrecorded(attempt, directory);
  return locationOf(situation.view, availability.blob, situation.suspects);
}

/** An upload has no record before feature level 6, after a restore, and just after it was sent. */
export function blobLocation({ view, suspects }: Situation, id: BlobId): BlobLocation {
  const blob = view.records(BLOB).get(id);
  if (blob !== undefined) return locationOf(view, blob, suspects);
  return { id, sizeBytes: 0, sources: liveServers(view) };
}

/** Whether attempts have been given back without starting for the whole start timeout. */
function hasWaitedEnough({ view, now }: Situation, job: Job): boolean {
  const earlier = view.attemptsOf(job.id).slice(0, -1);
  const declined = earlier.slice(earlier.findLastIndex((attempt) => !neverStarted(attempt)) + 1);
  const since = declined[0]?.assignedAt ?? now;
  const waitedMillis = activeMillis(view, since, now);
  return declined.length >= DECLINES_MIN && waitedMillis >= specOf(job.spec).startTimeoutMillis;
}
