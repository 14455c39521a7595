import {
  type ArtifactPiece,
  JobsService,
  type ReadArtifactsRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { chunksFrom, positionAfter } from "../../platform/artifact-reader.ts";
import { mayPass } from "../call-error.ts";
import type { NodePool } from "../node-pool.ts";
import { oneStream } from "../one-stream.ts";
import type { Reading } from "../output-reading.ts";
import { pause } from "../pause.ts";

const RETRY_MILLIS = 300;

type Chunks<End = void> = AsyncGenerator<Result<ArtifactPiece, NlError>, End>;

/** The next request, and since when no chunk has arrived. */
type Cursor = {
  request: ReadArtifactsRequest;
  interruptedAt: number | null;
  /** A server that has the files is dialled once, and used from then on until it fails. */
  hasDialled?: true;
  holder?: string | undefined;
};

/** Streams an attempt's artifacts. Once they have begun to arrive, it resumes after an interruption. */
export async function* readArtifacts(
  pool: NodePool,
  request: ReadArtifactsRequest,
  { signal, patienceMillis }: Reading,
): Chunks {
  const cursor: Cursor = { request, interruptedAt: null };
  for (;;) {
    const failure = yield* readOnce(pool, cursor, signal);
    if (failure === null) return;
    if (failure === "moved") continue;
    cursor.interruptedAt ??= performance.now();
    // A later attempt may finish meanwhile, so without its number there is no safe way to resume.
    const mayResume = cursor.request !== request && cursor.request.attempt !== 0;
    const hasTime = performance.now() - cursor.interruptedAt < patienceMillis;
    if (!mayResume || !hasTime || !mayPass(failure)) return yield err(failure);
    pool.repeats(failure, cursor.interruptedAt);
    await pause(RETRY_MILLIS, signal);
  }
}

/** Returns null after the last chunk. The read goes on while the holder is dialled. */
async function* readOnce(
  pool: NodePool,
  cursor: Cursor,
  signal: AbortSignal,
): Chunks<NlError | "moved" | null> {
  const { request, holder: address } = cursor;
  cursor.holder = undefined;
  const waitMillis = cursor.interruptedAt === null && address === undefined ? undefined : 0;
  const move = new AbortController();
  const call = { rpc: JobsService.readArtifacts, request, address, waitMillis };
  const stream = oneStream(pool, { ...call, signal: AbortSignal.any([signal, move.signal]) });
  const dial = async (holder: string): Promise<void> => {
    cursor.hasDialled = true;
    if ((await pool.connected(holder)) === undefined) return;
    cursor.holder = holder;
    move.abort();
  };
  for await (const chunk of chunksFrom(request.resumeAt, stream)) {
    if (!chunk.ok) return address === undefined ? chunk.error : "moved";
    const { attempt = request.attempt, holderAddress } = chunk.value;
    if (holderAddress && !cursor.hasDialled) void dial(holderAddress);
    cursor.request = { ...request, attempt, resumeAt: positionAfter(chunk.value) };
    cursor.interruptedAt = null;
    yield chunk;
  }
  return move.signal.aborted ? "moved" : null;
}
