import type { FinishedElement, WaitElementsResponse } from "../../../proto/gen/nl/v1/calls.ts";
import type { OutputChunk as ChunkMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { unpackOutput } from "../../blobs/formats/output-pack.ts";
import { areBlocksIntact, BLOCK_BYTES, PackReader } from "../../blobs/formats/pack.ts";
import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { JobId } from "../../model/ids.ts";
import { within } from "../../platform/within.ts";
import { blobSource, isReachable } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { RANGES_MAX, readSlices } from "../blobs/read-blobs.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { hiddenSecrets } from "../secrets/hidden-secrets.ts";
import { messages } from "./output-source.ts";

/** Limits on one stored output, and on all those of a response. */
const OUTPUT_BYTES_MAX = BLOCK_BYTES;
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** A holder that is slower than this does not hold up the response. */
const READ_MILLIS_MAX = 2_000;

type Located = {
  readonly attempt: Attempt;
  /** Undefined until the output is recorded. */
  readonly blob: BlobRecord | undefined;
  readonly holder: Holder;
};

/**
 * Adds small outputs to their elements, with one call to each holder. It
 * only saves calls: the client reads whatever is left out with `Jobs.ReadOutput`, which tries other
 * copies and explains failures.
 */
export async function withSmallOutputs(
  context: ApiContext,
  caller: Caller,
  { elements }: WaitElementsResponse,
): Promise<FinishedElement[]> {
  const attempts = elements.flatMap((element) => readableAttempt(context, caller, element) ?? []);
  const outputs = new Map<string, ChunkMessage[]>();
  const groups = Map.groupBy(locate(context, attempts), ({ holder }) => holder);
  let bytes = 0;
  const add = async (located: Located, pack: Uint8Array | undefined): Promise<void> => {
    // The size of an output that is not recorded yet is known only now.
    bytes += pack?.length ?? 0;
    const chunks = bytes > RESPONSE_BYTES_MAX ? null : await unpack(context, located, pack);
    if (chunks !== null) outputs.set(located.attempt.jobId, chunks);
  };
  const reads = [...groups].map(async ([holder, all]) => {
    for (let at = 0; at < all.length; at += RANGES_MAX) {
      const some = all.slice(at, at + RANGES_MAX);
      const packs = await readPacks(context, holder, some);
      if (packs === null) return;
      for (const [index, located] of some.entries()) await add(located, packs[index]);
    }
  });
  await within(context.platform.timers, READ_MILLIS_MAX, Promise.all(reads));
  return elements.map((element) => {
    const chunks = outputs.get(element.job?.id ?? "");
    return chunks === undefined ? element : { ...element, output: { chunks } };
  });
}

/** The attempt that `Jobs.ReadOutput` would read, if it wrote little and needs no mask. */
function readableAttempt(
  { replica: { view } }: ApiContext,
  caller: Caller,
  element: FinishedElement,
): Attempt | null {
  const job = element.hasOutput ? view.jobs.get(element.job?.id as JobId) : undefined;
  if (job === undefined || !maySeeValues(caller, job)) return null;
  const last = view.attemptsOf(job.id).at(-1);
  if (last?.state !== "exited" || last.startedAt === null) return null;
  if (hiddenSecrets({ view, caller }, job, last).length > 0) return null;
  return last.stdoutBytes + last.stderrBytes <= OUTPUT_BYTES_MAX ? last : null;
}

/**
 * Prefers this node, and then the latest holder: copies are on a few servers, so calls are few. An
 * output that is not recorded yet is only on the node that ran the attempt.
 */
function locate({ replica, nodeId }: ApiContext, attempts: readonly Attempt[]): Located[] {
  const { view } = replica;
  const chosen: Located[] = [];
  let bytes = 0;
  for (const attempt of attempts) {
    const blob = view.blobs.of(attempt.id, "output");
    const sizeBytes = blob?.sizeBytes ?? attempt.stdoutBytes + attempt.stderrBytes;
    const holders = blob?.holders ?? [attempt.nodeId];
    const nodes = holders.filter((one) => one !== OBJECT_STORE && isReachable(view, one));
    const holder = nodes.includes(nodeId) ? nodeId : nodes.at(-1);
    if (holder === undefined || sizeBytes > OUTPUT_BYTES_MAX) continue;
    bytes += sizeBytes;
    if (bytes > RESPONSE_BYTES_MAX) break;
    chosen.push({ attempt, blob, holder });
  }
  // The order of the slices in a response.
  return chosen.sort((a, b) => Number(a.blob === undefined) - Number(b.blob === undefined));
}

/** Null if the holder does not respond. */
async function readPacks(
  { data, replica }: ApiContext,
  holder: Holder,
  outputs: readonly Located[],
): Promise<readonly (Uint8Array | undefined)[] | null> {
  const ranges = outputs.flatMap(({ blob }) =>
    blob ? { id: blob.id, offset: 0, length: blob.sizeBytes } : [],
  );
  const recentOutputs = outputs.slice(ranges.length).map(({ attempt }) => attempt.id);
  if (holder === data.nodeId) {
    const { slices } = await readSlices(data, { ranges, recentOutputs }, null);
    return slices.map((slice) => slice.data);
  }
  const request = { ranges, recentOutputs, attemptId: "", mayRelay: false } as const;
  const source = blobSource(replica.view, holder);
  const read = await data.link.read(source, { ...request, hasAlternative: true });
  return read.ok ? read.value.map((slice) => slice?.data) : null;
}

/** Null if the copy is missing or damaged, or lacks bytes that the attempt has reported. */
async function unpack(
  context: ApiContext,
  { attempt, blob, holder }: Located,
  bytes: Uint8Array | undefined,
): Promise<ChunkMessage[] | null> {
  const sizeBytes = blob?.sizeBytes ?? bytes?.length ?? 0;
  try {
    if (bytes?.length !== sizeBytes || !areBlocksIntact(bytes)) throw new Error("a bad copy");
    // It has only one block.
    const pack = new PackReader({ sizeBytes, read: async () => bytes });
    const chunks: ChunkMessage[] = [];
    for await (const chunk of unpackOutput(pack, { offset: 0, tailBytes: 0 }))
      chunks.push(
        ...messages(context, chunk, attempt).flatMap((one) => (one.ok ? [one.value] : [])),
      );
    const keptBytes = chunks.reduce((sum, one) => sum + one.data.length + one.skippedBytes, 0);
    return keptBytes < attempt.stdoutBytes + attempt.stderrBytes ? null : chunks;
  } catch {
    if (blob !== undefined) context.data.onBadCopy(blob.id, holder);
    return null;
  }
}
