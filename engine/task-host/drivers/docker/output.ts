import type { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { firstOf, whenAborted, whenEmitted } from "../../../lib/first-of.ts";
import type { BeforeAdoption, OutputStream, TaskExit, TaskLaunch } from "../task-driver.ts";
import { attach, openLog } from "./attach.ts";
import { LOG_BYTES } from "./capabilities.ts";
import { ContainerHold } from "./hold.ts";
import { BackgroundReports } from "./init/background-reports.ts";
import { hasMark, setMark } from "./marks.ts";
import { ReceivedStream } from "./received-stream.ts";
import { readStream } from "./stream.ts";
import type { DaemonLife } from "./watch.ts";

type Launch = Pick<TaskLaunch, "attemptId" | "directory" | "onOutput">;

type Origin = Partial<Pick<BeforeAdoption, "delivered">> & {
  /** Whether process 1 is nl's init, which counts the output. */
  readonly hasRelay: boolean;
  /** The size at which the container's log is rotated. */
  readonly logBytes?: number;
};

type Reading = { readonly life: DaemonLife; readonly stop: () => void };

/** An upper bound of what the log takes for one byte, which may be a line of its own. */
const LOG_BYTES_PER_BYTE = 50;

const UNCOUNTED = "nl was disconnected from the container, and did not receive the output's size";
const DIFFERS = "nl was disconnected from the container, and Docker's log differs from the output";

/**
 * Reads a container's output. After an interruption, it reads the daemon's log from the start and
 * skips what was delivered. The output is exact if it then has the size that init has counted.
 * Otherwise `finish` returns why not (ADR-0180).
 */
export class ContainerOutput {
  readonly reports: BackgroundReports;
  readonly hasRelay: boolean;
  readonly #container: Dockerode.Container;
  readonly #launch: Launch;
  readonly #hold: ContainerHold;
  readonly #received: Record<OutputStream, ReceivedStream>;
  readonly #delivered: Record<OutputStream, number>;
  readonly #logBytes: number;
  #reading: Reading | null = null;
  #wasInterrupted = false;
  #differs: boolean;
  /** Resolves when the current stream ends, for any reason. */
  ended: Promise<void> = Promise.resolve();

  constructor(container: Dockerode.Container, launch: Launch, origin: Origin) {
    this.reports = new BackgroundReports(launch.attemptId);
    this.hasRelay = origin.hasRelay;
    this.#container = container;
    this.#launch = launch;
    this.#hold = new ContainerHold(container);
    const { stdout = 0, stderr = 0 } = origin.delivered ?? {};
    this.#received = { stdout: new ReceivedStream(stdout), stderr: new ReceivedStream(stderr) };
    this.#delivered = { stdout, stderr };
    this.#logBytes = origin.logBytes ?? LOG_BYTES;
    this.#differs = origin.delivered !== undefined && hasMark(launch.directory, "log-differs");
  }

  /** Whether the log holds the output so far even at one line per byte, so resuming is harmless. */
  get isShort(): boolean {
    return this.#receivedBytes * LOG_BYTES_PER_BYTE < this.#logBytes;
  }

  get #receivedBytes(): number {
    return this.#received.stdout.bytes + this.#received.stderr.bytes;
  }

  /** The log has been rotated, so positions in it mean nothing. */
  get #hasOutgrownLog(): boolean {
    return this.#receivedBytes >= this.#logBytes;
  }

  /** Delivers what the container prints from now on. `signal` aborts attaching only. */
  async attach(life: DaemonLife, signal: AbortSignal): Promise<void> {
    const stream = await attach(this.#container, { stdout: true, stderr: true }, signal);
    this.#read(stream, { source: "attach", life }, (_name, bytes) => bytes);
  }

  /** Continues after an interruption. Throws if the daemon is unavailable. */
  async resume(life: DaemonLife): Promise<void> {
    this.interrupt();
    void this.#hold.thaw();
    // A gap is better than repeated output.
    if (this.#hasOutgrownLog) await this.attach(life, life);
    else await this.#replay(life, "follow");
  }

  /** Abandons the current stream, which may not have delivered everything. */
  interrupt(): void {
    this.#wasInterrupted = true;
    const reading = this.#reading;
    this.#reading = null;
    reading?.stop();
    if (!reading?.life.aborted) return;
    // The log never shows the unfinished line that the daemon was holding.
    const forgotten = Object.values(this.#received).map((one) => one.forgetUnfinishedLine());
    if (forgotten.includes(true)) setMark(this.#launch.directory, "log-differs");
  }

  /**
   * Delivers the rest after the container's exit. Returns why the output may not be exact, or an
   * empty string. Throws if the daemon is unavailable, or the container is gone.
   */
  async finish(life: DaemonLife, { exitCode }: Pick<TaskExit, "exitCode">): Promise<string> {
    const isUnbroken = !this.#wasInterrupted && !this.#reading?.life.aborted;
    // An init that was killed, or never started, reports nothing.
    if (isUnbroken && this.reports.sizes === null && (!this.hasRelay || exitCode !== 0)) return "";
    if (this.#loss() === "") return "";
    this.interrupt();
    if (this.#hasOutgrownLog) return this.#loss();
    await this.#replay(life, "end");
    await this.ended;
    this.#reading = null;
    life.throwIfAborted();
    return this.#loss();
  }

  #loss(): string {
    const { sizes } = this.reports;
    if (sizes === null) return UNCOUNTED;
    const { stdout, stderr } = this.#delivered;
    if (stdout === sizes.stdout && stderr === sizes.stderr) return this.#differs ? DIFFERS : "";
    return `it printed ${sizes.stdout + sizes.stderr} bytes, and Docker delivered ${stdout + stderr}`;
  }

  async #replay(life: DaemonLife, until: "follow" | "end"): Promise<void> {
    const stream = await openLog(this.#container, until === "follow", life);
    const { stdout, stderr } = this.#received;
    const newParts = { stdout: stdout.replay(), stderr: stderr.replay() };
    this.#read(stream, { source: "log", life }, (name, bytes) => newParts[name](bytes));
  }

  #read(
    stream: Readable,
    { source, life }: { readonly source: "attach" | "log"; readonly life: DaemonLife },
    newPart: (name: OutputStream, bytes: Uint8Array) => Uint8Array,
  ): void {
    const stopped = new AbortController();
    this.#reading = { life, stop: () => stopped.abort() };
    const filter = this.reports.strip((name, bytes) =>
      stopped.signal.aborted ? undefined : this.#deliver(name, newPart(name, bytes)),
    );
    // The log's response never ends if the daemon exits in the middle of it.
    const signals = source === "log" ? [stopped.signal, life] : [stopped.signal];
    const events = ["end", "close", "error"].map((event) => whenEmitted(stream, event));
    this.ended = firstOf(...events, ...signals.map(whenAborted)).then(() => {
      filter.end();
      stopped.abort();
      stream.destroy();
    });
    readStream(stream, filter.onOutput, () => this.#markDifferent());
  }

  #deliver(name: OutputStream, bytes: Uint8Array): void | Promise<void> {
    const received = this.#received[name];
    received.add(bytes);
    this.#delivered[name] += bytes.length;
    if (received.differs) this.#markDifferent();
    const drained = bytes.length === 0 ? undefined : this.#launch.onOutput(name, bytes);
    return drained === undefined ? drained : this.#hold.until(drained, bytes.length);
  }

  /** Repeated bytes could make up for lost ones, so the sizes prove nothing after this. */
  #markDifferent(): void {
    if (!this.#differs) setMark(this.#launch.directory, "log-differs");
    this.#differs = true;
  }
}
