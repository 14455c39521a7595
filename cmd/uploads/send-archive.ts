import type { Client, PatchStep, PutUploadRequest } from "../../engine/client/client.ts";
import { pipelined } from "../../engine/platform/pipelined.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { nextChunkBytes } from "./chunk-size.ts";
import type { HashedArchive } from "./hash-archive.ts";
import type { UploadIndex } from "./last-upload.ts";
import type { PackedStream } from "./pack-upload.ts";
import { directorySteps, lengthOf, StepQueue, streamSteps } from "./upload-steps.ts";

const CHUNK_BYTES_MAX = 1024 * 1024;
const PATCH_ROUNDS_MAX = 2;
const FULL_ROUNDS_MAX = 5;
const NO_DATA = Buffer.alloc(0);

export type Taken = Extract<Sent["answer"], { ok: true }>["value"];

/** What the archives of one upload share. */
export type Transfer = {
  readonly client: Pick<Client, "putUpload">;
  readonly world: World;
  readonly path: string;
  /** Called with the bytes of an archive that have arrived so far. */
  readonly onProgress: (hash: string, bytes: number) => void;
  /** Follows the speed of the link. */
  chunkBytes: number;
};

type Sending = Pick<PutUploadRequest, "hash" | "totalBytes" | "isOneOfMany"> & {
  readonly transfer: Transfer;
  readonly content: HashedArchive | PackedStream;
  /** The response to a query that was just made. */
  readonly taken?: Taken;
};

type Chunk = Omit<PutUploadRequest, "hash" | "totalBytes">;
type Sent = { readonly chunk: Chunk; readonly answer: Awaited<ReturnType<Client["putUpload"]>> };

/** Requests how much of an archive the node has. */
export const QUERY: Chunk = { offset: 0, data: NO_DATA };

export const lacksCopy = ({ copies, hasOtherServers = false }: Taken): boolean =>
  copies === 1 && hasOtherServers;

export const isFast = ({ chunkBytes }: Transfer): boolean => chunkBytes === CHUNK_BYTES_MAX;

/** After a failover or restart the node has less than was sent, so another round begins. */
export async function sendArchive(sending: Sending, base: UploadIndex | null): Promise<Taken> {
  const patchRounds = base === null ? 0 : PATCH_ROUNDS_MAX;
  for (let round = 0; round < patchRounds + FULL_ROUNDS_MAX; round++) {
    // The node may have a part already, from an interrupted command or a concurrent one.
    const start = (round === 0 && sending.taken) || orFail(await put(sending, QUERY));
    const taken = await trySend(sending, round < patchRounds ? base : null, start);
    if (taken?.complete) return taken;
  }
  const sentence = `failed to send ${sending.transfer.path}: the receiving node was lost on every attempt`;
  throw nlFailure("unreachable", sentence, "check the cluster with nl status, then try again");
}

/** Ends early if the node lost the part already sent, or cannot build on `base`. */
async function trySend(
  sending: Sending,
  base: UploadIndex | null,
  start: Taken,
): Promise<Taken | null> {
  const { transfer, hash, totalBytes, content } = sending;
  let taken = start;
  // A damaged base gives the archive another hash, also if an earlier round or command used it.
  const mayMismatch = base !== null || taken.offset > 0;
  const queue = new StepQueue(
    "bytes" in content ? streamSteps(content.bytes()) : directorySteps(content, base),
  );
  const mayOverlap = (): boolean => taken.mayPipeline === true && isFast(transfer);
  async function* requests() {
    let end = 0;
    do {
      const offset = Math.max(end, taken.offset);
      const steps = await queue.from(offset, transfer.chunkBytes);
      const chunk = { offset, isPipelined: offset > taken.offset, ...chunkOf(steps, base) };
      const sentBytes = steps.reduce((sum, { data }) => sum + data.length, 0);
      const next = steps.reduce((sum, step) => sum + lengthOf(step), offset);
      // The node allows that only for an upload of several chunks. Otherwise its offset decides.
      if (taken.mayPipeline) end = next;
      yield async () => {
        const sentAt = performance.now();
        const answer = await put(sending, chunk);
        const millis = performance.now() - sentAt;
        // The last chunk is short, which must not slow down the next archive.
        transfer.chunkBytes =
          next < totalBytes
            ? nextChunkBytes(sentBytes, millis, CHUNK_BYTES_MAX)
            : nextChunkBytes(transfer.chunkBytes, millis, transfer.chunkBytes);
        return { chunk, answer };
      };
    } while (end < totalBytes);
  }
  for await (const sent of pipelined<Sent>(taken.complete ? [] : requests(), { mayOverlap })) {
    const answer = await repeatIfEarly(sending, sent);
    if (mayMismatch && !answer.ok && answer.error.code === "invalid_argument") return null;
    taken = orFail(answer);
    if (taken.complete || taken.offset <= sent.chunk.offset) break;
    transfer.onProgress(hash, taken.offset);
  }
  return taken;
}

/** A chunk that arrived long before an earlier one was ignored. */
function repeatIfEarly(sending: Sending, { chunk, answer }: Sent) {
  const wasEarly = chunk.isPipelined && answer.ok && answer.value.offset <= chunk.offset;
  return wasEarly ? put(sending, { ...chunk, isPipelined: false }) : answer;
}

const chunkOf = (steps: PatchStep[], base: UploadIndex | null) =>
  base === null
    ? { data: Buffer.concat(steps.map(({ data }) => data)) }
    : { data: NO_DATA, patch: { base: base.hash, steps } };

export function put(sending: Omit<Sending, "content">, chunk: Chunk) {
  const { transfer, hash, totalBytes, isOneOfMany } = sending;
  const { client, world } = transfer;
  if (world.interrupted.aborted) throw new Interrupted("nothing was submitted");
  return client.putUpload({ hash, totalBytes, isOneOfMany, ...chunk });
}
