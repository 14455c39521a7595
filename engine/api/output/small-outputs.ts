import type { FinishedElement, WaitElementsResponse } from "../../../proto/gen/nl/v1/calls.ts";
import type { OutputChunk as ChunkMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { unpackOutput } from "../../blobs/formats/output-pack.ts";
import { areBlocksIntact, BLOCK_BYTES, PackReader } from "../../blobs/formats/pack.ts";
import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { JobId } from "../../model/ids.ts";
import { blobSource, isReachable } from "../../scheduler/inputs/blob-holders.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { RANGES_MAX } from "../blobs/read-blobs.ts";
import { hasFinished } from "../jobs/get-job.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { messages } from "./output-source.ts";

/** Limits on one stored output, and on all those of a response. */
const OUTPUT_BYTES_MAX = BLOCK_BYTES;
const RESPONSE_BYTES_MAX = 1024 * 1024;
/** Fewer outputs are cheap enough to read one by one, and are not waited for. */
const AWAITED_MIN = 8;
/** Nodes report what they have stored in batches, a few times a second. */
const AWAIT_MILLIS_MAX = 500;
const POLL_MILLIS = 20;
/** A holder that is slower than this does not hold up the response. */
const READ_MILLIS_MAX = 2_000;

type Stored = { readonly attempt: Attempt; readonly blob: BlobRecord; readonly holder: Holder };

/**
 * Adds the small outputs that are in the store to their elements, with one call to each holder. It
 * only saves calls: the client reads whatever is left out with `Jobs.ReadOutput`, which tries other
 * copies and explains failures.
 */
export async function withSmallOutputs(
  context: ApiContext,
  caller: Caller,
  { array, elements }: WaitElementsResponse,
): Promise<FinishedElement[]> {
  const attempts = elements.flatMap((element) => readableAttempt(context, caller, element) ?? []);
  await untilStored(context, array?.id as JobId, attempts);
  const outputs = new Map<string, ChunkMessage[]>();
  const groups = Map.groupBy(chooseStored(context, attempts), ({ holder }) => holder);
  const reads = [...groups].map(async ([holder, all]) => {
    for (let at = 0; at < all.length; at += RANGES_MAX) {
      const some = all.slice(at, at + RANGES_MAX);
      const packs = await readPacks(context, holder, some);
      if (packs === null) return;
      for (const [index, stored] of some.entries()) {
        const chunks = await unpack(context, stored, packs[index]);
        if (chunks !== null) outputs.set(stored.attempt.jobId, chunks);
      }
    }
  });
  await new Promise((resolve, reject) => {
    const cancel = context.platform.timers.after(READ_MILLIS_MAX, () => resolve(null));
    void Promise.all(reads).then(resolve, reject).finally(cancel);
  });
  return elements.map((element) => {
    const chunks = outputs.get(element.job?.id ?? "");
    return chunks === undefined ? element : { ...element, output: { chunks } };
  });
}

/** The attempt that `Jobs.ReadOutput` would read, if it wrote little. */
function readableAttempt(
  { replica: { view } }: ApiContext,
  caller: Caller,
  element: FinishedElement,
): Attempt | null {
  const job = element.hasOutput ? view.jobs.get(element.job?.id as JobId) : undefined;
  if (job === undefined || !maySeeValues(caller, job)) return null;
  const last = view.attemptsOf(job.id).at(-1);
  if (last?.state !== "exited" || last.startedAt === null) return null;
  return last.stdoutBytes + last.stderrBytes <= OUTPUT_BYTES_MAX ? last : null;
}

/** Waiting delays nothing but the printing, as long as the array is still running. */
async function untilStored(
  { replica, platform }: ApiContext,
  arrayId: JobId,
  attempts: readonly Attempt[],
): Promise<void> {
  let awaited = attempts;
  for (let waitedMillis = 0; waitedMillis < AWAIT_MILLIS_MAX; waitedMillis += POLL_MILLIS) {
    const array = replica.view.jobs.get(arrayId);
    awaited = awaited.filter(({ id }) => replica.view.blobs.of(id, "output") === undefined);
    if (awaited.length < AWAITED_MIN || array === undefined || hasFinished(array)) return;
    await new Promise<void>((resolve) => platform.timers.after(POLL_MILLIS, resolve));
  }
}

/** Prefers this node, and then the latest holder: copies are on a few servers, so calls are few. */
function chooseStored({ replica, nodeId }: ApiContext, attempts: readonly Attempt[]): Stored[] {
  const { view } = replica;
  const chosen: Stored[] = [];
  let bytes = 0;
  for (const attempt of attempts) {
    const blob = view.blobs.of(attempt.id, "output");
    if (blob === undefined || blob.sizeBytes > OUTPUT_BYTES_MAX) continue;
    const nodes = blob.holders.filter((one) => one !== OBJECT_STORE && isReachable(view, one));
    const holder = nodes.includes(nodeId) ? nodeId : nodes.at(-1);
    if (holder === undefined) continue;
    bytes += blob.sizeBytes;
    if (bytes > RESPONSE_BYTES_MAX) break;
    chosen.push({ attempt, blob, holder });
  }
  return chosen;
}

/** Null if the holder does not respond. */
async function readPacks(
  { data, replica }: ApiContext,
  holder: Holder,
  stored: readonly Stored[],
): Promise<readonly (Uint8Array | undefined)[] | null> {
  const ranges = stored.map(({ blob }) => ({ id: blob.id, offset: 0, length: blob.sizeBytes }));
  if (holder === data.nodeId) {
    const reads = ranges.map((range) => data.bytes.read(range).catch(() => null));
    return (await Promise.all(reads)).map((slice) => slice?.data);
  }
  const request = { ranges, attemptId: "", mayRelay: false, hasAlternative: true } as const;
  const read = await data.link.read(blobSource(replica.view, holder), request);
  return read.ok ? read.value.map((slice) => slice?.data) : null;
}

/** Null if the copy is missing or damaged. */
async function unpack(
  context: ApiContext,
  { attempt, blob, holder }: Stored,
  bytes: Uint8Array | undefined,
): Promise<ChunkMessage[] | null> {
  const { id, sizeBytes } = blob;
  try {
    if (bytes?.length !== sizeBytes || !areBlocksIntact(bytes)) throw new Error("a bad copy");
    // It has only one block.
    const pack = new PackReader({ sizeBytes, read: async () => bytes });
    const chunks: ChunkMessage[] = [];
    for await (const chunk of unpackOutput(pack, { offset: 0, tailBytes: 0 }))
      chunks.push(
        ...messages(context, chunk, attempt).flatMap((one) => (one.ok ? [one.value] : [])),
      );
    return chunks;
  } catch {
    context.data.onBadCopy(id, holder);
    return null;
  }
}
