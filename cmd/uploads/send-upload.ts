import type { Client, PatchStep, PutUploadRequest } from "../../engine/client/client.ts";
import { pipelined } from "../../engine/platform/pipelined.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { CHUNK_BYTES_MIN, nextChunkBytes } from "./chunk-size.ts";
import { readLastUpload, saveLastUpload, type UploadIndex } from "./last-upload.ts";
import type { PackedUpload } from "./pack-upload.ts";
import { reportUpload } from "./report-upload.ts";
import { directorySteps, lengthOf, StepQueue, streamSteps } from "./upload-steps.ts";

const CHUNK_BYTES_MAX = 1024 * 1024;
const PATCH_ROUNDS_MAX = 2;
const FULL_ROUNDS_MAX = 5;
const NO_DATA = Buffer.alloc(0);

type Sending = PackedUpload & {
  readonly client: Pick<Client, "putUpload">;
  readonly world: World;
};

type Chunk = Omit<PutUploadRequest, "hash" | "totalBytes">;
type Sent = { readonly chunk: Chunk; readonly answer: Awaited<ReturnType<Client["putUpload"]>> };

/** Sends what the cluster lacks of an upload. */
export async function sendUpload(
  client: Pick<Client, "putUpload">,
  packed: PackedUpload,
  world: World,
): Promise<void> {
  reportUpload(packed, world);
  const sending = { ...packed, client, world };
  const { content } = packed;
  if (content.kind === "stream" || content.lastUploadPath === null) return send(sending, null);
  await send(sending, readLastUpload(content.lastUploadPath));
  saveLastUpload(content.lastUploadPath, content.index);
}

/** After a failover or restart the node has less than was sent, so another round begins. */
async function send(sending: Sending, base: UploadIndex | null): Promise<void> {
  for (let round = 1; base !== null && round <= PATCH_ROUNDS_MAX; round++) {
    if (await trySend(sending, base)) return;
  }
  for (let round = 1; round <= FULL_ROUNDS_MAX; round++) if (await trySend(sending, null)) return;
  const sentence = `failed to send ${sending.path}: the receiving node was lost on every attempt`;
  throw nlFailure("unreachable", sentence, "check the cluster with nl status, then try again");
}

/** Returns false if the node lost the part already sent, or cannot build on `base`. */
async function trySend(sending: Sending, base: UploadIndex | null): Promise<boolean> {
  const { path, world, totalBytes, content } = sending;
  // The node may have a part already, from an interrupted command or a concurrent one.
  let taken = orFail(await put(sending, { offset: 0, data: NO_DATA }));
  // A damaged base gives the archive another hash, also if an earlier round or command used it.
  const mayMismatch = base !== null || taken.offset > 0;
  const queue = new StepQueue(
    content.kind === "stream" ? streamSteps(content.bytes()) : directorySteps(content, base),
  );
  let chunkBytes = CHUNK_BYTES_MIN;
  const mayOverlap = (): boolean => taken.mayPipeline === true && chunkBytes === CHUNK_BYTES_MAX;
  async function* requests() {
    let end = 0;
    do {
      const offset = Math.max(end, taken.offset);
      const steps = await queue.from(offset, chunkBytes);
      const chunk = { offset, isPipelined: offset > taken.offset, ...chunkOf(steps, base) };
      const sentBytes = steps.reduce((sum, { data }) => sum + data.length, 0);
      // An older server ignores a chunk of which another client has sent a part.
      if (taken.mayPipeline) end = steps.reduce((sum, step) => sum + lengthOf(step), offset);
      yield async () => {
        const sentAt = performance.now();
        const answer = await put(sending, chunk);
        chunkBytes = nextChunkBytes(sentBytes, performance.now() - sentAt, CHUNK_BYTES_MAX);
        return { chunk, answer };
      };
    } while (end < totalBytes);
  }
  const progress = new ProgressLine(world);
  try {
    for await (const sent of pipelined(taken.complete ? [] : requests(), { mayOverlap })) {
      const answer = await repeatIfEarly(sending, sent);
      if (mayMismatch && !answer.ok && answer.error.code === "invalid_argument") return false;
      taken = orFail(answer);
      if (taken.complete || taken.offset <= sent.chunk.offset) break;
      progress.show(taken.offset / totalBytes, `${formatBytes(taken.offset)} of ${path}`);
    }
  } finally {
    progress.clear();
  }
  warnOfSingleCopy(sending, taken);
  return taken.complete;
}

function warnOfSingleCopy(
  { path, world }: Sending,
  taken: Extract<Sent["answer"], { ok: true }>["value"],
): void {
  if (taken.copies !== 1 || !taken.hasOtherServers) return;
  world.err(`warning: only one node has ${path}: no other server could take a copy yet\n`);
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

function put(sending: Sending, chunk: Chunk) {
  const { client, world, hash, totalBytes } = sending;
  if (world.interrupted.aborted) throw new Interrupted("nothing was submitted");
  return client.putUpload({ hash, totalBytes, ...chunk });
}
