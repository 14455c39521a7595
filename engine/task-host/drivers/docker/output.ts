import type Dockerode from "dockerode";
import type { BeforeAdoption, OutputStream, TaskLaunch } from "../task-driver.ts";
import { ContainerHold } from "./hold.ts";
import { demultiplexer, readStream } from "./stream.ts";

/** Above this the daemon's log may be cut: it is emptied at 1 MiB, and begins anew. */
const UNCUT_LOG_BYTES = 900 * 1024;
/** What the log spends on a line beside its bytes, at most. */
const LINE_OVERHEAD_BYTES = 64;

const NOTHING = { delivered: { stdout: 0, stderr: 0 }, lastOutputAt: 0 };

/** What a container writes, over as many connections to its daemon as it takes. */
export class ContainerOutput {
  readonly #container: Dockerode.Container;
  readonly #onOutput: TaskLaunch["onOutput"];
  readonly #hold: ContainerHold;
  readonly #delivered: Record<OutputStream, number>;
  #lastOutputAt: number;
  /** The end of the stream that is read now, for whatever reason. */
  ended: Promise<void> = Promise.resolve();

  constructor(
    container: Dockerode.Container,
    onOutput: TaskLaunch["onOutput"],
    before: Omit<BeforeAdoption, "isOfAnotherBoot"> = NOTHING,
  ) {
    this.#container = container;
    this.#onOutput = onOutput;
    this.#hold = new ContainerHold(container);
    this.#delivered = { ...before.delivered };
    this.#lastOutputAt = before.lastOutputAt;
  }

  /** So little that the daemon's log has all of it, were each byte a line: it goes on exactly there. */
  get isShort(): boolean {
    const { stdout, stderr } = this.#delivered;
    return (stdout + stderr) * (1 + LINE_OVERHEAD_BYTES) < UNCUT_LOG_BYTES;
  }

  /** Hands over what comes on `stream`. */
  read(stream: NodeJS.ReadableStream, skipped = { stdout: 0, stderr: 0 }): void {
    this.ended = new Promise<void>((resolve) => {
      for (const event of ["end", "close", "error"]) stream.once(event, () => resolve());
    });
    readStream(
      stream,
      withoutFirst(skipped, (name, bytes) => {
        this.#delivered[name] += bytes.length;
        this.#lastOutputAt = Date.now();
        const room = this.#onOutput(name, bytes);
        return room === undefined ? room : this.#hold.until(room, bytes.length);
      }),
    );
  }

  /**
   * Goes on by the daemon's log. While that is complete its first bytes are those that were
   * delivered, and are left out; else it goes on by time, and some output may be missing or come
   * twice.
   */
  async resume(): Promise<void> {
    void this.#hold.thaw();
    const isWhole = await this.#logIsWhole();
    const since = isWhole ? 0 : this.#lastOutputAt / 1000;
    const options = { follow: true, stdout: true, stderr: true, since } as const;
    const stream = await this.#container.logs(options);
    this.read(stream, isWhole ? { ...this.#delivered } : undefined);
  }

  /** It is short, and has at least what was delivered: one that began anew lacks most of that. */
  async #logIsWhole(): Promise<boolean> {
    const log = await this.#container.logs({ stdout: true, stderr: true });
    const logged = { stdout: 0, stderr: 0 };
    let overhead = 0;
    demultiplexer((stream, chunk) => {
      logged[stream] += chunk.length;
      for (const byte of chunk) if (byte === 0x0a) overhead += LINE_OVERHEAD_BYTES;
    })(log);
    const { stdout, stderr } = this.#delivered;
    const isShort = logged.stdout + logged.stderr + overhead < UNCUT_LOG_BYTES;
    return isShort && logged.stdout >= stdout && logged.stderr >= stderr;
  }
}

function withoutFirst(
  left: Record<OutputStream, number>,
  onOutput: TaskLaunch["onOutput"],
): TaskLaunch["onOutput"] {
  return (stream, bytes) => {
    const skipped = Math.min(left[stream], bytes.length);
    left[stream] -= skipped;
    if (skipped < bytes.length) return onOutput(stream, bytes.subarray(skipped));
  };
}
