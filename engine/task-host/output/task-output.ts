import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { whenAborted } from "../../lib/first-of.ts";
import { succeeds } from "../../lib/result.ts";
import type { OutputChunk, OutputRead, SkipCause } from "../../platform/output-reader.ts";
import type { SmallOutput, TaskStatus } from "../../platform/task-host.ts";
import type { OutputStream } from "../drivers/task-driver.ts";
import { Changes } from "../tasks/changes.ts";
import { FrameReader } from "./read-frames.ts";
import type { HeldPosition, ReaderHold } from "./reader-hold.ts";
import { listOutput, type OutputDisk, StreamFiles } from "./stream-files.ts";
import { TRIMMED_MARK } from "./trim-output.ts";

/** The longest time for which output is only in memory while its task runs. */
const MEMORY_MILLIS = 200;

type Finished = Pick<TaskStatus, "stdoutBytes" | "stderrBytes" | "outputFileBytes" | "smallOutput">;

export type OutputOptions = {
  /** Bytes kept at the head and at the tail of each stream. */
  readonly keepBytes: number;
  /** While this returns false, output is counted but not stored. */
  readonly hasFreeSpace?: () => boolean;
  /** Block the task for one reader, so that the reader loses no output. */
  readonly hold?: ReaderHold | null;
  /** Unix milliseconds. */
  readonly now?: () => number;
};

/** The output of one attempt on this machine, with one writer and any number of readers. */
export class TaskOutput {
  readonly #streams: { readonly stdout: StreamFiles; readonly stderr: StreamFiles };
  readonly directory: string;
  readonly #hold: ReaderHold | null;
  readonly #now: () => number;
  /** The cause of gaps that a full disk does not explain. */
  #usualCause: SkipCause = "limit";
  #totalBytes = 0;
  #isComplete = false;
  #readers = 0;
  #writingOut: Timer | undefined;
  readonly #changes = new Changes();

  constructor(directory: string, options: OutputOptions) {
    const { keepBytes, hasFreeSpace = () => true, hold = null, now = Date.now } = options;
    this.directory = directory;
    this.#hold = hold;
    this.#now = now;
    const unreadFrom = hold?.unreadFrom ?? (() => Number.POSITIVE_INFINITY);
    const disk: OutputDisk = { keepBytes, hasFreeSpace, unreadFrom, lost: false };
    this.#streams = {
      stdout: new StreamFiles(directory, "stdout", disk),
      stderr: new StreamFiles(directory, "stderr", disk),
    };
  }

  get totals(): Readonly<Record<OutputStream, number>> {
    const { stdout, stderr } = this.#streams;
    return { stdout: stdout.totalBytes, stderr: stderr.totalBytes };
  }

  /** Of both streams, stored or not. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** A message for the job's record if the disk could not take all of the output, or empty. */
  get lossNote(): string {
    const { stdout, stderr } = this.#streams;
    return stdout.hasLoss || stderr.hasLoss
      ? "output is missing: the node's disk was full or failing"
      : "";
  }

  /** The size of its files. */
  get fileBytes(): number {
    const files = Object.values(this.#streams).flatMap((stream) => stream.files());
    return files.reduce((sum, { size }) => sum + size, 0);
  }

  /**
   * Keeps a small output of a short task off the disk, where it would cost two directories and a
   * file (ADR-0229). Call it before the first write.
   */
  startInMemory(): void {
    for (const { head } of Object.values(this.#streams)) head.keepInMemory();
  }

  /** Null unless the first file of each stream is only in memory. */
  get inMemory(): SmallOutput | null {
    const [stdout, stderr] = [
      this.#streams.stdout.head.inMemory,
      this.#streams.stderr.head.inMemory,
    ];
    return stdout && stderr && { stdout: base64Of(stdout), stderr: base64Of(stderr) };
  }

  /** From now on, all of it is on disk. Throws on a disk error, after which it may be repeated. */
  writeOut(): void {
    try {
      for (const { head } of Object.values(this.#streams)) head.writeOut();
    } finally {
      this.#closeWhenUnused();
    }
  }

  /** Reopens the output of a previous host for writing. */
  recover(): void {
    const { stdout, stderr } = this.#streams;
    this.#totalBytes = Math.max(stdout.recover(), stderr.recover());
    stdout.close();
    stderr.close();
  }

  /** Opens the output of a finished task. */
  find(task: Finished): void {
    const totalBytes = task.stdoutBytes + task.stderrBytes;
    if (task.smallOutput !== undefined) {
      for (const { head, stream } of Object.values(this.#streams))
        head.keepInMemory(Buffer.from(task.smallOutput[stream], "base64"));
    } else if (totalBytes > 0) {
      const names = listOutput(this.directory);
      for (const stream of Object.values(this.#streams)) {
        stream.find(names);
        stream.head.preload();
      }
      if (names.includes(TRIMMED_MARK)) this.#usualCause = "quota";
      else if (this.fileBytes < (task.outputFileBytes ?? 0)) this.#usualCause = "damaged";
    }
    this.#totalBytes = totalBytes;
    this.complete();
  }

  /** If a promise is returned, the task may write more once it resolves. */
  write(stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    if (bytes.length === 0) return;
    this.#streams[stream].write(this.#totalBytes, bytes, this.#now());
    if (this.#streams[stream].head.inMemory !== null)
      this.#writingOut ??= setTimeout(() => succeeds(() => this.writeOut()), MEMORY_MILLIS).unref();
    this.#totalBytes += bytes.length;
    this.#changes.notify();
    return this.#hold?.untilDrained(this.#totalBytes);
  }

  /** Ends the output and notifies its followers. */
  complete(): void {
    this.#isComplete = true;
    clearTimeout(this.#writingOut);
    this.#hold?.release();
    this.#changes.notify();
    this.#closeWhenUnused();
  }

  /**
   * Reads the stored output from `offset` on, in the order written. With `follow` it continues
   * until the task finishes. Ends with a `complete` chunk, or silently on abort.
   */
  async *read(request: OutputRead): AsyncGenerator<OutputChunk> {
    this.#readers += 1;
    // What a reader has seen must outlast a crash of the host.
    if (!this.#isComplete) succeeds(() => this.writeOut());
    let held: HeldPosition | null = null;
    try {
      const { stdout, stderr } = this.#streams;
      const tailFrom = request.tailBytes > 0 ? this.#totalBytes - request.tailBytes : 0;
      const from = Math.max(0, request.offset, tailFrom);
      const frames = new FrameReader([stdout, stderr], from, this.#usualCause);
      if (request.holds) held = this.#hold?.enter(from) ?? null;
      while (!request.signal.aborted) {
        const chunk = frames.next();
        if (chunk !== null) yield chunk;
        else if (request.follow && !this.#isComplete)
          await this.#changes.next(whenAborted(request.signal));
        else return yield finalChunk(frames, this.#totalBytes);
        held?.moveTo(frames.position);
      }
    } finally {
      held?.leave();
      this.#readers -= 1;
      this.#closeWhenUnused();
    }
  }

  #closeWhenUnused(): void {
    if (!this.#isComplete || this.#readers > 0) return;
    this.#streams.stdout.close();
    this.#streams.stderr.close();
  }
}

const base64Of = (bytes: Uint8Array): string => asBuffer(bytes).toString("base64");

function finalChunk(frames: FrameReader, totalBytes: number): OutputChunk {
  const { position } = frames;
  const skippedBytes = Math.max(0, totalBytes - position);
  const offset = Math.max(position, totalBytes);
  // The last bytes are always kept, unless writing them fails.
  const skippedCause = skippedBytes === 0 ? "" : frames.causeOfGap(true);
  const gap = { offset, skippedBytes, skippedCause } as const;
  return { ...gap, stream: "none", data: new Uint8Array(0), complete: true };
}
