import { parseExactJson } from "../../lib/exact-json.ts";
import { paddingAfter, tarHeader } from "../../lib/tar-header.ts";
import { type JobSpec, RESULT_VARIABLE_BYTES_MAX } from "../../model/job-spec.ts";
import { resultVariable } from "../../model/variable-name.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { predatesRestore } from "../../state/snapshot/restore-state.ts";
import type { ApiContext } from "../pipeline/context.ts";
import type { Input, InputPart } from "./job-inputs.ts";
import { artifactsOf } from "./read-artifacts.ts";

/** The list of an array's results, next to the directories of its elements. */
const LIST_FILE = "results.json";
/** The list is built in memory. */
const LIST_BYTES_MAX = 64 * 1024 * 1024;
/** Each result in the list is parsed at once, which blocks the server. */
const LISTED_RESULT_BYTES_MAX = 1024 * 1024;

/** Appends to the archive. */
export type Write = (bytes: Uint8Array) => Promise<void>;

/** A retry would fail in the same way. */
export class PermanentError extends Error {}

/**
 * Adds the files of one dependency to the archive. Returns the environment variables to set, such
 * as `NL_RESULT_BUILD` for the job `build`.
 */
export async function writeInput(
  context: ApiContext,
  input: Input,
  write: Write,
): Promise<JobSpec["env"]> {
  const { directory, isList } = input;
  const results = await writeParts(context, input, write);
  const value = isList ? `[${results.map((one) => one ?? "null").join(",")}]` : results[0];
  if (value === null || value === undefined) return {};
  const data = Buffer.from(value);
  if (isList) {
    const file = { path: LIST_FILE, sizeBytes: data.length, executable: false, offset: 0, data };
    await writeChunk(directory, file, write);
  }
  return data.length <= RESULT_VARIABLE_BYTES_MAX ? { [resultVariable(directory)]: value } : {};
}

/** Returns the result of each part as JSON, or null. */
async function writeParts(
  context: ApiContext,
  { directory, parts, isList, isRequired }: Input,
  write: Write,
): Promise<readonly (string | null)[]> {
  const writing = { write, bytesMax: isList ? LISTED_RESULT_BYTES_MAX : RESULT_VARIABLE_BYTES_MAX };
  const resultOf = isList ? listedResult : singleResult;
  const results: (string | null)[] = [];
  let listBytes = 0;
  for (const part of parts) {
    const { attempt } = part;
    const found =
      attempt === null ? "missing" : await writePart(context, { ...part, attempt }, writing);
    if (isRequired) requireInput(part, found);
    const result = resultOf(part, found);
    results.push(result);
    listBytes += result?.length ?? 0;
    if (listBytes > LIST_BYTES_MAX) {
      throw new PermanentError(`the results of ${directory} exceed 64 MiB: use artifacts instead`);
    }
  }
  return results;
}

type Found = Buffer | "missing" | "too-large";

function requireInput({ directory, attempt, isCompleted, result }: InputPart, found: Found): void {
  if (!isCompleted) return;
  if (attempt === null) throw new PermanentError(`${directory} has been deleted, with its files`);
  if (result !== "" && found === "missing") {
    throw new PermanentError(`${directory} completed without writing its result file ${result}`);
  }
}

/** An element that did not complete may have left a partial file, which is no result. */
function listedResult(part: InputPart, found: Found): string | null {
  if (!part.isCompleted) return null;
  if (found !== "too-large") return singleResult(part, found);
  throw new PermanentError(`the result of ${part.directory} exceeds 1 MiB: use artifacts instead`);
}

/** The value as single-line JSON. */
function singleResult({ directory }: InputPart, found: Found): string | null {
  if (typeof found === "string") return null;
  try {
    return JSON.stringify(parseExactJson(found));
  } catch {
    throw new PermanentError(`the result of ${directory} is not valid JSON`);
  }
}

/** Returns the contents of the result file. */
async function writePart(
  context: ApiContext,
  { directory, attempt, result }: InputPart & { readonly attempt: Attempt },
  { write, bytesMax }: { readonly write: Write; readonly bytesMax: number },
): Promise<Found> {
  const value: Uint8Array[] = [];
  const request = { path: "", list: false, signal: context.stopping };
  let resultBytes = 0;
  let left = 0;
  for await (const found of artifactsOf(context, attempt, request)) {
    if (!found.ok) throw unread(context, { directory, attempt }, found.error.message);
    const { path, sizeBytes, offset, data } = found.value;
    if (offset === 0 && left > 0) break;
    await writeChunk(directory, found.value, write);
    left = sizeBytes - offset - data.length;
    if (path !== result) continue;
    resultBytes = sizeBytes;
    if (sizeBytes <= bytesMax) value.push(data);
  }
  if (left > 0) throw new Error(`a file of ${directory} is truncated`);
  return contentsOf(value, resultBytes);
}

function contentsOf(chunks: readonly Uint8Array[], sizeBytes: number): Found {
  if (chunks.length > 0) return Buffer.concat(chunks);
  return sizeBytes > 0 ? "too-large" : "missing";
}

/** A node that has left the cluster never returns, but a rerun may be recreating its files. */
function unread(
  { replica }: ApiContext,
  { directory, attempt }: { readonly directory: string; readonly attempt: Attempt },
  why: string,
): Error {
  const words =
    `cannot read the files of ${directory}: ${why}; ` +
    `recreate them with nl rerun ${attempt.jobId}`;
  const { view } = replica;
  const array = view.jobs.get(attempt.jobId)?.links?.array || attempt.jobId;
  const runs = [view.jobs.get(attempt.jobId) ?? [], view.rerunsOf(array)].flat();
  const isComing = runs.some((run) => !isJobFinished(run));
  // A restored cluster reuses node names, but its nodes have none of the old files.
  const isOnNode = view.nodes.has(attempt.nodeId) && !predatesRestore(view, attempt.fence);
  const mayCome = isComing || isOnNode;
  return mayCome ? new Error(words) : new PermanentError(words);
}

async function writeChunk(directory: string, chunk: ArtifactChunk, write: Write): Promise<void> {
  const { path, sizeBytes: size, executable: isExecutable, offset, data } = chunk;
  const name = `${directory}/${path.replace(/^\/+/, "")}`;
  const entry = { name, link: "", size, isExecutable, modifiedMillis: 0 };
  if (offset === 0) for (const part of tarHeader(entry)) await write(part);
  await write(data);
  if (offset + data.length === size) await write(Buffer.alloc(paddingAfter(size)));
}
