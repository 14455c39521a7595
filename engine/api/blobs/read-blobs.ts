import {
  BlobsService,
  type ReadBlobsRequest,
  ReadBlobsResponse,
} from "../../../proto/gen/nl/v1/blobs.ts";
import type { LocalData } from "../../blobs/local-data.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { bulkEncoder } from "../../lib/bytes/bulk-encoder.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type BlobId, isBlobId } from "../../model/blobs/blob-id.ts";
import { blobsOf } from "../../model/blobs/manifest.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { BlobRange, BlobSlice } from "../../platform/blob-store.ts";
import { blobLocation } from "../../scheduler/inputs/manifest-of.ts";
import type { Principal } from "../../security/identity.ts";
import { isPersonalCaller } from "../../security/personal-binding.ts";
import type { Job } from "../../state/cluster-state.ts";
import type { Handler } from "../operations/handler.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { isServer, jobOfAttempt, manifestFor, notAnInput, situationOf } from "./get-inputs.ts";

export const RANGES_MAX = 256;

export const READ_BLOBS = {
  ...BlobsService.readBlobs,
  responseSerialize: bulkEncoder(ReadBlobsResponse),
};

type Wanted = { readonly ranges: readonly BlobRange[]; readonly recentOutputs: readonly string[] };

/** The inputs of jobs as of their latest change, which spares a scan for each chunk. */
const readable = new WeakMap<Job, ReadonlySet<BlobId>>();

/** `Blobs.ReadBlobs` on a server. A hash is no permission: a worker must name its attempt. */
export const readBlobs: Handler<"readBlobs"> = async (context, caller, request) => {
  const wanted = parseRequest(request);
  if (!wanted.ok) return wanted;
  const nodeId = readerOf(caller.principal, request);
  if (!isServer(context, nodeId)) {
    const job = await jobOfAttempt(context, caller, { attemptId: request.attemptId, nodeId });
    if (!job.ok) return job;
    if (!areInputs(context, job.value, wanted.value)) return err(notAnInput(nodeId));
  }
  if (request.reader !== "") return ok({ slices: [] });
  const failures: NlError[] = [];
  const relay = (range: BlobRange) => readElsewhere(context, range, failures);
  const read = await readSlices(context.data, wanted.value, request.mayRelay ? relay : null);
  // An empty slice means that the data is missing, which a holder's silence does not show.
  const [failure] = read.slices.some(({ sizeBytes }) => sizeBytes > 0) ? [] : failures;
  return failure === undefined ? ok(read) : err(failure);
};

/** A worker can ask about another reader. A personal one serves no other node, so it cannot. */
function readerOf(principal: Principal, { reader }: ReadBlobsRequest): NodeId | null {
  if (reader !== "" && !isPersonalCaller(principal)) return reader as NodeId;
  return principal.kind === "node" ? principal.nodeId : null;
}

export function parseRequest(request: ReadBlobsRequest): Result<Wanted, NlError> {
  const { ranges, recentOutputs } = request;
  const valid = ranges.filter((range): range is BlobRange => isBlobId(range.id));
  const bytes = valid.reduce((sum, { length }) => sum + length, 0);
  const isValid =
    valid.length === ranges.length && valid.length + recentOutputs.length <= RANGES_MAX;
  if (isValid && bytes <= READ_BYTES_MAX) return ok({ ranges: valid, recentOutputs });
  return failWith("invalid_argument", "a blob id is invalid, or the request is too large");
}

export async function readSlices(
  { nodeId, bytes, onBadCopy, recentOutputs }: LocalData,
  wanted: Wanted,
  relay: ((range: BlobRange) => Promise<BlobSlice | null>) | null,
): Promise<ReadBlobsResponse> {
  const read = async (range: BlobRange) => {
    const local = await bytes.read(range).catch(() => null);
    if (local === null && relay === null) onBadCopy(range.id, nodeId);
    const { sizeBytes = 0, data = new Uint8Array() } = local ?? (await relay?.(range)) ?? {};
    return { sizeBytes, data: asBuffer(data) };
  };
  const recent = wanted.recentOutputs.map((attemptId) => {
    const data = recentOutputs.get(attemptId as AttemptId) ?? Buffer.alloc(0);
    return { sizeBytes: data.length, data };
  });
  return { slices: [...(await Promise.all(wanted.ranges.map(read))), ...recent] };
}

function areInputs(context: ApiContext, job: Job, { ranges, recentOutputs }: Wanted): boolean {
  if (recentOutputs.length > 0) return false;
  const areKnown = (): boolean => ranges.every(({ id }) => readable.get(job)?.has(id));
  if (areKnown()) return true;
  const answer = manifestFor(context, job);
  const blobs = answer.status === "ready" ? [...blobsOf(answer.manifest).keys()] : [];
  readable.set(job, new Set(blobs.map(({ id }) => id)));
  return areKnown();
}

/** Adds the error of each holder that does not respond to `failures`. */
export async function readElsewhere(
  context: ApiContext,
  range: BlobRange,
  failures: NlError[],
): Promise<BlobSlice | null> {
  for (const source of blobLocation(situationOf(context), range.id).sources) {
    if (source.nodeId === context.nodeId) {
      context.data.onBadCopy(range.id, source.nodeId);
      continue;
    }
    const request = { ranges: [range], attemptId: "", mayRelay: false } as const;
    const read = await context.data.link.read(source, request);
    if (!read.ok) failures.push(read.error);
    else if (read.value[0]) return read.value[0];
    else context.data.onBadCopy(range.id, source.nodeId);
  }
  return null;
}
