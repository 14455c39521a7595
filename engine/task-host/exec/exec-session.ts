import type { ExecCall, ExecUpdate } from "../../platform/task-access.ts";
import { afterAwakeMillis, afterMillis } from "../after-millis.ts";
import type {
  ExecLaunch,
  OutputStream,
  RunningExec,
  TerminalSize,
} from "../drivers/task-driver.ts";
import { Changes } from "../tasks/changes.ts";
import { SILENCE_MILLIS, TaskInput } from "../tasks/task-input.ts";

/** Output buffered for a slow client. Beyond this the command blocks. */
const HELD_BYTES_MAX = 1024 * 1024;
/** A terminal has no backpressure, so output beyond this is dropped. */
const OUTPUT_BYTES_MAX = 8 * HELD_BYTES_MAX;
const ANSWER_BYTES_MAX = 256 * 1024;
/** A client that gets no response for too long considers the node dead. */
const WAIT_MILLIS_MAX = 2_000;

const STREAMS: Readonly<Record<OutputStream, number>> = { stdout: 1, stderr: 2 };

type Chunk = { readonly stream: number; readonly data: Uint8Array };

/** One exec session: relays input and output between the client and the driver. */
export class ExecSession {
  readonly #input = new TaskInput();
  readonly #changes = new Changes();
  readonly #onForgotten: () => void;
  readonly #silenceMillis: number;
  /** Output that the client has not acknowledged. */
  #chunks: Chunk[] = [];
  #heldFrom = 0;
  #heldBytes = 0;
  #leftOut = 0;
  #size: TerminalSize | null;
  #running: RunningExec | null = null;
  #exitCode: number | null = null;
  #isReported = false;
  #isClosed = false;
  /** Shared by all waiters: a terminal keeps writing, and each chunk would add a promise. */
  #drained: Promise<void> | null = null;
  #cancelSilence: () => void = () => undefined;

  constructor(
    { columns, rows }: Pick<ExecCall, "columns" | "rows">,
    options: { readonly onForgotten: () => void; readonly silenceMillis?: number },
  ) {
    this.#size = columns > 0 && rows > 0 ? { columns, rows } : null;
    this.#onForgotten = options.onForgotten;
    this.#silenceMillis = options.silenceMillis ?? SILENCE_MILLIS;
    this.#heard();
  }

  /** Whether the command has exited and the client has received its exit code. */
  get hasEnded(): boolean {
    return this.#isReported;
  }

  launch(command: readonly string[]): ExecLaunch {
    return {
      command,
      terminal: this.#size,
      stdin: this.#input,
      onOutput: (stream, bytes) => this.#take(STREAMS[stream], bytes),
    };
  }

  run(running: RunningExec): void {
    this.#running = running;
    void running.exited.then((exitCode) => {
      this.#exitCode = exitCode;
      this.#input.close();
      this.#changes.notify();
    });
  }

  async exchange(call: ExecCall): Promise<ExecUpdate> {
    this.#heard();
    if (call.stop) await this.#running?.kill();
    await this.#resize(call);
    const { inputOffset: offset, input: data, inputEnd: end } = call;
    if (data.length > 0 || end) {
      const { offset: inputOffset, closed } = await this.#input.write({ offset, data, end });
      return { inputOffset, inputClosed: closed, output: [] };
    }
    this.#forgetBefore(call.outputOffset);
    const until = performance.now() + Math.min(call.waitMillis, WAIT_MILLIS_MAX);
    while (this.#chunks.length === 0 && this.#exitCode === null) {
      const left = until - performance.now();
      if (left <= 0) break;
      await this.#changes.next((finish) => afterMillis(left, finish));
    }
    const output = this.#next();
    const isFinished = this.#exitCode !== null && output.length === 0;
    this.#isReported ||= isFinished;
    return {
      inputOffset: offset,
      inputClosed: false,
      output,
      exitCode: isFinished ? (this.#exitCode ?? 0) : undefined,
    };
  }

  /** Called when the client has disconnected or the command never ran. */
  close(): void {
    this.#isClosed = true;
    this.#cancelSilence();
    this.#input.close();
    // The kill is not retried, and an unhandled rejection would crash the host and its tasks.
    void this.#running?.kill().catch(() => undefined);
    this.#chunks = [];
    this.#heldBytes = 0;
    this.#changes.notify();
  }

  #take(stream: number, bytes: Uint8Array): Promise<void> | undefined {
    // Drop output after the close, because no client would ever consume it.
    if (this.#isClosed) return;
    if (this.#size !== null && this.#heldBytes >= OUTPUT_BYTES_MAX) {
      this.#leftOut += bytes.length;
      return;
    }
    this.#hold({ stream, data: Uint8Array.from(bytes) });
    if (this.#heldBytes < HELD_BYTES_MAX) return;
    this.#drained ??= this.#untilSpace();
    return this.#drained;
  }

  #hold(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.data.length;
    this.#changes.notify();
  }

  async #untilSpace(): Promise<void> {
    while (this.#heldBytes >= HELD_BYTES_MAX) await this.#changes.next();
    this.#drained = null;
  }

  #forgetBefore(offset: number): void {
    let arrived = Math.min(offset - this.#heldFrom, this.#heldBytes);
    if (arrived <= 0) return;
    this.#heldFrom += arrived;
    this.#heldBytes -= arrived;
    while (arrived > 0) {
      const chunk = this.#chunks.shift();
      if (chunk === undefined) break;
      if (chunk.data.length > arrived) {
        this.#chunks.unshift({ ...chunk, data: chunk.data.subarray(arrived) });
      }
      arrived -= Math.min(arrived, chunk.data.length);
    }
    this.#reportDropped();
    this.#changes.notify();
  }

  /** Marks where output was dropped, once the buffer has space again. */
  #reportDropped(): void {
    if (this.#leftOut === 0 || this.#heldBytes > 0) return;
    const note = `\r\n[nl: output too fast, ${this.#leftOut} bytes dropped]\r\n`;
    this.#leftOut = 0;
    this.#hold({ stream: STREAMS.stdout, data: Buffer.from(note) });
  }

  #next(): readonly Chunk[] {
    const next: Chunk[] = [];
    let remaining = ANSWER_BYTES_MAX;
    for (const chunk of this.#chunks) {
      if (remaining === 0) break;
      const data = chunk.data.subarray(0, remaining);
      remaining -= data.length;
      next.push({ ...chunk, data });
    }
    return next;
  }

  async #resize({ columns, rows }: ExecCall): Promise<void> {
    const size = this.#size;
    if (size === null || columns === 0 || rows === 0) return;
    if (size.columns === columns && size.rows === rows) return;
    this.#size = { columns, rows };
    await this.#running?.resize(this.#size);
  }

  #heard(): void {
    this.#cancelSilence();
    this.#cancelSilence = afterAwakeMillis(this.#silenceMillis, () => {
      this.close();
      this.#onForgotten();
    });
  }
}
