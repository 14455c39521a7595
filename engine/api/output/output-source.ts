import type {
  OutputChunk as ChunkMessage,
  ReadOutputRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { unpackOutput } from "../../blobs/formats/output-pack.ts";
import { InvariantError } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { attemptId, isJobId } from "../../model/ids.ts";
import type { OutputChunk, OutputRead } from "../../platform/output-reader.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { notAnId } from "../jobs/resolve-job.ts";
import type { Reader } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining } from "../pipeline/errors.ts";
import type { Results } from "./output-holders.ts";
import { fromStore, fromTaskHost, isHeld } from "./output-holders.ts";

/** Larger chunks are cut, so that one reader cannot hold the connection for long. */
const CHUNK_BYTES_MAX = 256 * 1024;
export const STREAMS = { none: 0, stdout: 1, stderr: 2 } as const;

type AttemptRead = OutputRead & Pick<Reader, "cutOff"> & { readonly attempt: Attempt };

/** The output of one attempt, from whichever node has it. */
export async function* attemptOutput(
  context: ApiContext,
  read: AttemptRead,
): AsyncGenerator<Result<ChunkMessage, NlError>> {
  const { attempt } = read;
  let { offset, tailBytes } = read;
  const current = (): AttemptRead => ({ ...read, offset, tailBytes });
  async function* chunks(): ReturnType<typeof attemptOutput> {
    const stored = storedOutput(context, current());
    if (stored !== null) return yield* stored;
    const live = fromTaskHost(context, attempt, (source) => {
      const wanted = { ...current(), attemptId: attempt.id };
      return source === null
        ? localOutput(context, attempt, wanted)
        : remoteOutput(context, attempt, { ...wanted, source });
    });
    for await (const chunk of live) {
      // The output may have reached the store meanwhile.
      yield* chunk.ok ? [chunk] : (storedOutput(context, current()) ?? [chunk]);
    }
  }
  for await (const chunk of chunks()) {
    if (chunk.ok) {
      offset = chunk.value.offset + chunk.value.data.length;
      tailBytes = 0;
    }
    yield chunk;
  }
}

/** Null if the state knows nothing about the output yet. Output that is no longer kept is one gap. */
function storedOutput(context: ApiContext, read: AttemptRead): Results<ChunkMessage> | null {
  const { view } = context.replica;
  const attempt = view.attempt(read.attempt.id) ?? read.attempt;
  const totalBytes = attempt.stdoutBytes + attempt.stderrBytes;
  const [whole, excerpt] = [
    view.blobs.of(attempt.id, "output"),
    view.blobs.of(attempt.id, "excerpt"),
  ];
  const blob = [whole, excerpt].find((one) => isHeld(context, one));
  if (blob !== undefined)
    return unpacked(
      context,
      fromStore(context, blob, { read: (pack) => unpackOutput(pack, read), cutOff: read.cutOff }),
      attempt,
    );
  const isEmpty = attempt.state === "exited" && totalBytes === 0;
  if (!isEmpty && whole === undefined) return null;
  if (!isEmpty && !whole?.isTrimmed) return [err(lostOutput(attempt))];
  const skippedBytes = Math.max(0, totalBytes - read.offset);
  const gap = { skippedBytes, skippedCause: skippedBytes > 0 ? "quota" : "" } as const;
  const end = { offset: Math.max(totalBytes, read.offset), data: new Uint8Array(), complete: true };
  return messages(context, { ...end, ...gap, stream: "none" }, attempt);
}

async function* unpacked(
  context: ApiContext,
  chunks: AsyncIterable<Result<OutputChunk, NlError>>,
  attempt: Attempt,
): AsyncGenerator<Result<ChunkMessage, NlError>> {
  for await (const chunk of chunks)
    yield* chunk.ok ? messages(context, chunk.value, attempt) : [chunk];
}

const lostOutput = ({ id, nodeId }: Attempt): NlError =>
  nlError(
    "not_found",
    `the output of attempt ${id} is lost: no node of the cluster has a copy`,
    `it was stored only on node ${nodeId}`,
  );

async function* remoteOutput(
  context: ApiContext,
  attempt: Attempt,
  request: Parameters<ApiContext["outputLink"]["read"]>[0],
): AsyncGenerator<Result<ChunkMessage, NlError>> {
  for await (const chunk of context.outputLink.read(request)) {
    if (!chunk.ok) return yield chunk;
    yield* messages(context, chunk.value, attempt);
  }
}

/** The readers for output that is stored on this machine. */
export type HeldHere = Pick<ApiContext, "nodeId" | "outputReader" | "tasks" | "stopping"> & {
  readonly data: ApiContext["data"];
  readonly platform: Pick<ApiContext["platform"], "clock">;
};

/** `Worker.ReadLocalOutput`: serves output stored on this machine to another node. */
export async function* readLocalOutput(
  context: HeldHere,
  caller: Reader,
  request: ReadOutputRequest,
): AsyncGenerator<Result<ChunkMessage, NlError>> {
  if (!isJobId(request.jobId)) return yield err(notAnId(request.jobId));
  const { attempt: number, offset, tailBytes, follow, holds } = request;
  const signal = AbortSignal.any([caller.signal, context.stopping]);
  const id = attemptId(request.jobId, number);
  const wanted = { attemptId: id, offset, tailBytes, follow, holds, signal };
  yield* localOutput(context, { number, nodeId: context.nodeId }, wanted);
  // The task outlives this process: ending the stream silently would look like the end of output.
  if (context.stopping.aborted) yield err(draining(context.nodeId));
}

async function* localOutput(
  context: HeldHere,
  attempt: Pick<Attempt, "number" | "nodeId">,
  read: Parameters<ApiContext["outputReader"]["read"]>[0],
): AsyncGenerator<Result<ChunkMessage, NlError>> {
  try {
    const { legacyCopies } = context.data;
    const chunks = legacyCopies.has(read.attemptId)
      ? legacyCopies.output(read.attemptId, read)
      : context.outputReader.read(read);
    for await (const chunk of chunks) yield* messages(context, chunk, attempt);
  } catch (error) {
    if (error instanceof InvariantError || read.signal.aborted) throw error;
    yield failWith(
      "not_found",
      `cannot read the output of attempt ${read.attemptId} on node ${context.nodeId} ` +
        `(${error instanceof Error ? error.message : String(error)})`,
    );
  }
}

export function* messages(
  context: HeldHere,
  chunk: OutputChunk,
  attempt: Pick<Attempt, "number" | "nodeId">,
): Generator<Result<ChunkMessage, NlError>> {
  const at = context.platform.clock.now();
  const { data } = chunk;
  let from = 0;
  do {
    const to = Math.min(from + CHUNK_BYTES_MAX, data.length);
    yield ok({
      offset: chunk.offset + from,
      stream: STREAMS[chunk.stream],
      data: data.subarray(from, to),
      ...(from === 0 ? gapOf(chunk, attempt.nodeId) : NO_GAP),
      at,
      complete: chunk.complete && to === data.length,
      attempt: attempt.number,
      written: [...(chunk.written ?? [])],
    });
    from = to;
  } while (from < data.length);
}

const NO_GAP = { skippedBytes: 0, skippedCause: "", nodeId: "" };

const gapOf = ({ skippedBytes, skippedCause }: OutputChunk, nodeId: string) =>
  skippedBytes === 0 ? NO_GAP : { skippedBytes, skippedCause, nodeId };
