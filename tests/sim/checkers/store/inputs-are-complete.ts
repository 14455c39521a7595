import { type BlobId, uploadBlob } from "../../../../engine/model/blobs/blob-id.ts";
import { parseAttemptId } from "../../../../engine/model/ids.ts";
import type { TaskRequest } from "../../../../engine/platform/task-host.ts";
import { must } from "../../checker.ts";
import { type BlobDisk, sentArchives } from "../../store/blob-disk.ts";
import { isArray, type JobHistory, type PastJob } from "../../store/job-history.ts";
import { EXPECTS_UPLOAD } from "../../store/task-data.ts";
import { exactWriters } from "./exact-input.ts";

const NAME = "inputs are complete";

/** Files that a job must find in `directory`, from the run that stands for `producer`. */
type Required = {
  readonly directory: string;
  readonly producer: PastJob;
  /** Of the element; null for a single job. */
  readonly index: number | null;
};

/**
 * No attempt starts without the files and results of its completed dependencies, or with those of
 * another job or run. The history of all jobs is compared with the node's disk and the task's variables,
 * so neither the replicated state nor the manifest is trusted. O(jobs) with an array as dependency
 */
export function mustHaveInputs(request: TaskRequest, disk: BlobDisk, history: JobHistory): void {
  const { attemptId, spec } = request;
  const job = history.get(parseAttemptId(attemptId).jobId);
  must(job !== undefined, NAME, () => `${attemptId} starts before its job is committed`);
  mustHaveUpload(request, disk);
  const written = completeInputs(request, disk, history);
  for (const { directory, producer, index } of requiredInputs(job, history)) {
    const writer = written.get(directory);
    const isRight =
      writer?.firstRun === producer.firstRun && (index === null || writer.element?.index === index);
    must(isRight, NAME, () => `${attemptId} starts without ${directory}, from ${producer.id}`);
    const writers = exactWriters({ job, producer, index }, history, request.fence);
    must(writers.has(writer.id), NAME, () => {
      return `${attemptId} starts with ${directory} from ${writer.id} instead of ${[...writers]}`;
    });
    const result = spec.env[`NL_RESULT_${producer.spec.name.toUpperCase()}`] ?? "";
    must(producer.spec.result === "" || result.includes(writer.id), NAME, () => {
      return `${attemptId} starts without the result of ${directory}, from ${producer.id}`;
    });
  }
}

/** Only a required input can keep a job from starting, so alarms and `finally` steps run. */
export function mustHaveRequiredInput(job: PastJob, history: JobHistory, detail: string): void {
  const awaited = new Set(history.producers(job).map(({ firstRun }) => firstRun));
  // A rerun that has completed takes the place of a dependency that has not.
  const hasCompleted = ({ firstRun, state, element }: PastJob): boolean =>
    awaited.has(firstRun) && state === "completed" && element === null;
  // Failed runs of an array can complete its elements between them.
  const isCompleteArray = (runs: readonly PastJob[]): boolean =>
    runs.some(({ spec }) => completedIndexes(runs, history).size === spec.array?.count);
  const lineages = Map.groupBy(history.producers(job), ({ firstRun }) => firstRun);
  const hasAny =
    lineages.values().some(isCompleteArray) ||
    job.spec.upload !== "" ||
    history.producers(job).some(({ state }) => state === "completed") ||
    history.all().some(hasCompleted);
  must(hasAny, NAME, () => `${job.id} requires no input, but fails: ${detail}`);
}

function mustHaveUpload({ attemptId, spec, inputs, archives }: TaskRequest, disk: BlobDisk): void {
  const upload = (spec.env[EXPECTS_UPLOAD] ?? "") as BlobId;
  if (upload === "") return;
  const given = inputs ? disk.intact(inputs)?.staged?.upload : uploadBlob(spec.upload);
  const sent = sentArchives(upload);
  const isRight =
    Bun.deepEquals(archives?.map(uploadBlob) ?? [given], sent) &&
    sent.every((id) => disk.intact(id));
  must(isRight, NAME, () => `${attemptId} starts on ${disk.nodeId} without its upload`);
}

/** The writer of each staged directory whose program succeeded. */
function completeInputs(
  { attemptId, inputs }: TaskRequest,
  disk: BlobDisk,
  history: JobHistory,
): ReadonlyMap<string, PastJob> {
  const job = history.get(parseAttemptId(attemptId).jobId);
  const producers = job === undefined ? [] : history.producers(job);
  const staged = inputs === undefined ? undefined : disk.intact(inputs)?.staged;
  const written = new Map<string, PastJob>();
  for (const { directory, files } of staged?.parts ?? []) {
    const origin = disk.intact(files)?.origin;
    const writer = history.get(origin?.jobId ?? "");
    const isRelated = producers.some(({ firstRun }) => firstRun === writer?.firstRun);
    must(writer !== undefined && isRelated, NAME, () => {
      return `${attemptId} starts with unreadable or foreign files in ${directory}`;
    });
    if (origin?.isComplete) written.set(directory, writer);
    else written.delete(directory);
  }
  return written;
}

function requiredInputs(job: PastJob, history: JobHistory): readonly Required[] {
  const producers = history.producers(job);
  return producers
    .filter(({ state }) => state === "completed")
    .flatMap((producer): Required | Required[] => {
      const { name } = producer.spec;
      const runs = producers.filter(({ firstRun }) => firstRun === producer.firstRun);
      // The rerun of an element is an array, but replaces the element in its directory.
      const isSingle = !isArray(producer) || runs.some(({ element }) => element !== null);
      if (isSingle) return { directory: name, producer, index: null };
      return requiredIndexes(producer, runs, history).map((index) => {
        return { directory: `${name}/${index}`, producer, index };
      });
    });
}

/**
 * An array and its partial reruns are one dependency, which has completed when each element has.
 * A partial rerun is a dependency of its own only if the job does not depend on its array too.
 */
function requiredIndexes(
  array: PastJob,
  runs: readonly PastJob[],
  history: JobHistory,
): readonly number[] {
  const together = completedIndexes(runs, history);
  if (together.size === array.spec.array?.count) return [...together];
  const isPartOfArray = runs.some(({ spec }) => spec.array?.only.length === 0);
  return isPartOfArray ? [] : [...completedIndexes([array], history)];
}

function completedIndexes(arrays: readonly PastJob[], history: JobHistory): ReadonlySet<number> {
  return new Set(
    history.all().flatMap(({ element, state }) => {
      const isOfThem = element !== null && arrays.some(({ id }) => id === element.array);
      return isOfThem && state === "completed" ? element.index : [];
    }),
  );
}
