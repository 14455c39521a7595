import type { Client, FinishedElement, Job, OutputChunk } from "../../engine/client/client.ts";
import { ok } from "../../engine/lib/result.ts";
import { hasGap } from "../output/output-gap.ts";

type Reader = Pick<Client, "waitElements" | "readOutput" | "getJob">;

type Options = {
  readonly client: Reader;
  /** The indexes of an array that runs only some of its elements. */
  readonly only: readonly number[];
  /** Prints whole lines of an element. */
  readonly print: (element: Job, lines: OutputChunk) => Promise<void>;
};

/** How far an unfinished element has been read. */
type Follower = {
  readonly stop: AbortController;
  jobId: string;
  attempt: number;
  offset: number;
  /** The unfinished last line of each stream. */
  readonly held: Map<number, OutputChunk>;
};

/** Each uses one stream of a single connection. Later elements are followed as these finish. */
const FOLLOWED_MAX = 64;
/** A longer line is printed in parts. */
const LINE_BYTES_MAX = 1024 * 1024;
const NEWLINE = 10;

/**
 * Prints the lines of unfinished elements while the caller waits for finished ones, and so never in
 * the middle of the caller's own output. Of a finished element, `readOutput` returns only the rest,
 * which includes any gap or error that stopped its follower.
 */
export class LiveLines implements Pick<Client, "waitElements" | "readOutput"> {
  readonly #options: Options;
  /** By the element's index. */
  readonly #followers = new Map<number, Follower>();
  /** Those of the last response, by job id. */
  readonly #finished = new Map<string, Follower>();
  /** The end of the queue of writers. */
  #lastTurn: Promise<void> = Promise.resolve();
  #endCallersTurn = (): void => {};

  constructor(options: Options) {
    this.#options = options;
  }

  readonly waitElements: Client["waitElements"] = async (request, signal) => {
    this.#endCallersTurn();
    this.#finished.clear();
    const { jobId = "", next = 0, open = [], inOrder } = request;
    const positions = inOrder || open.length === 0 ? [next] : open;
    const { only } = this.#options;
    const indexes = only.length === 0 ? positions : positions.flatMap((at) => only[at] ?? []);
    for (const index of indexes) this.#start(jobId, index);
    const response = await this.#options.client.waitElements(request, signal);
    this.#endCallersTurn = await this.#takeTurn();
    if (!response.ok) return response;
    return ok({ ...response.value, elements: response.value.elements.map(this.#handOver) });
  };

  readonly readOutput: Client["readOutput"] = (request, signal) => {
    const { client } = this.#options;
    const follower = this.#finished.get(request.jobId ?? "");
    if (follower === undefined) return client.readOutput(request, signal);
    return (async function* () {
      const { attempt = 0, offset = 0 } = request.attempt ? request : follower;
      for (const chunk of takeHeld(follower)) yield ok(chunk);
      yield* client.readOutput({ ...request, attempt, offset, ...UNTIL_FINISHED }, signal);
    })();
  };

  [Symbol.dispose](): void {
    for (const { stop } of this.#followers.values()) stop.abort();
    this.#endCallersTurn();
  }

  readonly #handOver = (element: FinishedElement): FinishedElement => {
    const index = element.job?.arrayIndex ?? -1;
    const follower = this.#followers.get(index);
    follower?.stop.abort();
    this.#followers.delete(index);
    if (follower === undefined || follower.attempt === 0) return element;
    this.#finished.set(follower.jobId, follower);
    return { ...element, hasOutput: true, output: undefined };
  };

  #start(array: string, index: number): void {
    if (this.#followers.has(index) || this.#followers.size === FOLLOWED_MAX) return;
    const follower = {
      stop: new AbortController(),
      jobId: "",
      attempt: 0,
      offset: 0,
      held: new Map(),
    };
    this.#followers.set(index, follower);
    void this.#follow(`${array}/${index}`, follower).then(() => {
      // The element may not have existed yet.
      if (follower.jobId === "" && !follower.stop.signal.aborted) this.#followers.delete(index);
    });
  }

  async #follow(reference: string, follower: Follower): Promise<void> {
    const { client } = this.#options;
    const { signal } = follower.stop;
    const found = await client.getJob(reference);
    const job = found.ok ? found.value.job : undefined;
    if (job === undefined || signal.aborted) return;
    follower.jobId = job.id;
    for await (const result of client.readOutput({ jobId: job.id, ...UNTIL_FINISHED }, signal)) {
      if (!result.ok || hasGap(result.value)) return;
      const endTurn = await this.#takeTurn();
      try {
        if (signal.aborted) return;
        for (const lines of wholeLines(follower, result.value))
          await this.#options.print(job, lines);
      } finally {
        endTurn();
      }
    }
  }

  /** Resolves, with the function that ends the turn, when all earlier turns have ended. */
  async #takeTurn(): Promise<() => void> {
    const earlier = this.#lastTurn;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#lastTurn = promise;
    await earlier;
    return resolve;
  }
}

const UNTIL_FINISHED = { follow: true, untilJobOver: true } as const;

/** Advances the follower past the chunk, and returns the lines that it completes. */
function wholeLines(follower: Follower, chunk: OutputChunk): readonly OutputChunk[] {
  if (chunk.data.length === 0) return [];
  const ofEarlierAttempt = chunk.attempt === follower.attempt ? [] : takeHeld(follower);
  follower.attempt = chunk.attempt;
  follower.offset = chunk.offset + chunk.data.length;
  const data = Buffer.concat([follower.held.get(chunk.stream)?.data ?? Buffer.of(), chunk.data]);
  const lineEnd = data.lastIndexOf(NEWLINE) + 1;
  const end = data.length - lineEnd > LINE_BYTES_MAX ? data.length : lineEnd;
  follower.held.set(chunk.stream, { ...chunk, data: data.subarray(end) });
  const lines = [...ofEarlierAttempt, { ...chunk, data: data.subarray(0, end) }];
  return lines.filter((one) => one.data.length > 0);
}

/** Each chunk ends at the follower's offset, from which a reader would resume. */
function takeHeld({ held, offset }: Follower): readonly OutputChunk[] {
  const chunks = [...held.values()].map((chunk) => ({
    ...chunk,
    offset: offset - chunk.data.length,
  }));
  held.clear();
  return chunks;
}
