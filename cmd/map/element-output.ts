import type { Client, FinishedElement, Job, OutputChunk } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { type ItemLayout, splitValues } from "../../engine/model/job-fields/item-values.ts";
import type { World } from "../cli/world.ts";
import { isRedirectedMask, MASKED_OUTPUT } from "../output/masked-output.ts";
import { gapSentence, hasGap } from "../output/output-gap.ts";
import { prefetched } from "../output/prefetched.ts";
import { nameBytes } from "../print/display-line.ts";
import type { OutputTarget } from "../print/output-target.ts";

/** Reads that are open at once. Flow control holds back those whose turn has not come. */
const READS_MAX = 16;
/** How long to wait for a node that has the only copy of some output: its agent may be restarting. */
const NODE_TIMEOUT_MILLIS = 30_000;
const SAME_OUTAGE_MILLIS = 10_000;
const RETRY_MILLIS = 300;
const STDERR_STREAM = 2;
const NEWLINE = 10;

type Options = {
  readonly client: Pick<Client, "readOutput">;
  readonly world: World;
  readonly isTagged: boolean;
  readonly layout: ItemLayout;
  /** Called before anything is written. */
  readonly beforeWrite: () => void;
  /** Called with the reason if output of the element is missing. */
  readonly onGap: (element: Job, reason: string) => void;
};

/** When a node was first and last found to be unreachable. */
type Outage = { readonly since: number; seenAt: number };

type Chunks = ReturnType<Client["readOutput"]>;
type Received = readonly Result<OutputChunk, NlError>[];

/** Prints the output of finished elements, one element after the other. */
export class ElementOutput {
  readonly #options: Options;
  readonly #stdout: OutputTarget;
  readonly #stderr: OutputTarget;
  readonly #outages = new Map<string, Outage>();

  constructor(options: Options) {
    this.#options = options;
    this.#stdout = options.world.target("stdout");
    this.#stderr = options.world.target("stderr");
  }

  /** Makes no call for an element that wrote nothing, or that came with its output. */
  async print(elements: readonly FinishedElement[], signal: AbortSignal): Promise<void> {
    const opened: (readonly [Job, Chunks | Received])[] = [];
    for (const { job, hasOutput, output } of elements) {
      if (job === undefined || !hasOutput || signal.aborted) continue;
      if (job.id === "") this.#options.onGap(job, "it was deleted");
      else if (output !== undefined) opened.push([job, output.chunks.map(ok)]);
      else opened.push([job, prefetched((own) => this.#read(job, AbortSignal.any([signal, own])))]);
      const first = opened.length === READS_MAX ? opened.shift() : undefined;
      if (first !== undefined) await this.#copy(...first);
    }
    for (const [job, chunks] of opened) await this.#copy(job, chunks);
  }

  /** Prints whole lines of an element that has not finished. */
  printLines(job: Job, lines: OutputChunk): Promise<void> {
    return this.#copy(job, [ok(lines)]);
  }

  /** Waits for an unreachable node, and resumes at the same offset. */
  async *#read({ id: jobId, nodeId }: Job, signal: AbortSignal): Chunks {
    const { client, world } = this.#options;
    const request = { jobId, attempt: 0, offset: 0 };
    let outage: Outage | null = null;
    while (!signal.aborted) {
      const failure = yield* untilUnreachable(client.readOutput({ ...request }, signal), request);
      if (failure === null) return;
      outage ??= this.#outageOf(nodeId);
      outage.seenAt = world.now();
      if (outage.seenAt - outage.since >= NODE_TIMEOUT_MILLIS) return yield err(failure);
      await pause(RETRY_MILLIS, signal);
    }
  }

  /** The elements of a node share one timeout. */
  #outageOf(nodeId: string): Outage {
    const { world, beforeWrite } = this.#options;
    const now = world.now();
    const known = this.#outages.get(nodeId);
    if (known !== undefined && now - known.seenAt < SAME_OUTAGE_MILLIS) return known;
    const outage = { since: now, seenAt: now };
    this.#outages.set(nodeId, outage);
    beforeWrite();
    const wait = `waiting up to ${NODE_TIMEOUT_MILLIS / 1000} s`;
    world.err(`nl: ${wait} for a readable copy of output from ${cleanLine(nodeId)}\n`);
    return outage;
  }

  async #copy(job: Job, chunks: Chunks | Received): Promise<void> {
    const { world, isTagged, layout, beforeWrite, onGap } = this.#options;
    const item = splitValues(job.arrayItem ?? `${job.arrayIndex}`, layout).join(" ");
    const tag = (isTerminal: boolean): Buffer =>
      isTagged ? nameBytes(item, "\t", isTerminal) : Buffer.of();
    const stdout = new TaggedLines(this.#stdout, tag(world.outIsTerminal));
    const stderr = new TaggedLines(this.#stderr, tag(world.errIsTerminal));
    let gap = "";
    for await (const result of chunks) {
      gap = gapIn(result, world) || gap;
      if (!result.ok || result.value.data.length === 0) continue;
      beforeWrite();
      await (result.value.stream === STDERR_STREAM ? stderr : stdout).write(result.value.data);
    }
    await stdout.end();
    await stderr.end();
    if (gap !== "") onGap(job, gap);
  }
}

/** Advances `position` with each chunk. Returns the error if a node is unreachable. */
async function* untilUnreachable(
  chunks: Chunks,
  position: { attempt: number; offset: number },
): AsyncGenerator<Result<OutputChunk, NlError>, NlError | null> {
  for await (const result of chunks) {
    if (!result.ok && result.error.code === "unreachable") return result.error;
    if (result.ok) {
      position.attempt = result.value.attempt;
      position.offset = result.value.offset + result.value.data.length;
    }
    yield result;
  }
  return null;
}

function gapIn(result: Result<OutputChunk, NlError>, world: World): string {
  if (!result.ok) return result.error.message;
  if (isRedirectedMask(result.value, world)) return MASKED_OUTPUT.message;
  return hasGap(result.value) ? gapSentence(result.value) : "";
}

/** One stream of one element. Without a tag, its bytes pass unchanged. */
class TaggedLines {
  readonly #target: OutputTarget;
  readonly #tag: Buffer;
  #isInLine = false;

  constructor(target: OutputTarget, tag: Buffer) {
    this.#target = target;
    this.#tag = tag;
  }

  write(data: Uint8Array): Promise<void> {
    if (this.#tag.length === 0) return this.#target.write(data);
    const parts: Uint8Array[] = [];
    for (let start = 0; start < data.length;) {
      const end = data.indexOf(NEWLINE, start) + 1 || data.length;
      if (!this.#isInLine) parts.push(this.#tag);
      parts.push(data.subarray(start, end));
      this.#isInLine = data[end - 1] !== NEWLINE;
      start = end;
    }
    return this.#target.write(Buffer.concat(parts));
  }

  /** Ends an unfinished line, so that the next tag starts its own. */
  async end(): Promise<void> {
    if (this.#isInLine) await this.#target.write(Buffer.of(NEWLINE));
  }
}
