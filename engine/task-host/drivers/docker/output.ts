import type { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { firstOf, whenAborted, whenEmitted } from "../../../lib/first-of.ts";
import type { BeforeAdoption, OutputStream, TaskLaunch } from "../task-driver.ts";
import { attach, openLog } from "./attach.ts";
import { LOG_BYTES } from "./capabilities.ts";
import { ContainerHold } from "./hold.ts";
import { BackgroundReports } from "./init/background-reports.ts";
import { hasMark, setMark } from "./marks.ts";
import { ReceivedStream } from "./received-stream.ts";
import { readStream } from "./stream.ts";
import type { DaemonLife } from "./watch.ts";

type Launch = Pick<TaskLaunch, "attemptId" | "directory" | "onOutput">;

type Adopted = Pick<BeforeAdoption, "delivered"> & {
  /** The size at which the container's log is rotated. */
  readonly logBytes: number;
  /** No host saw what was in transit when the daemon exited. */
  readonly wasDaemonDown: boolean;
};

type Reading = {
  readonly source: "attach" | "log";
  readonly life: DaemonLife;
  readonly stop: () => void;
  /** Whether output was still arriving when it ended. */
  wasBusy: boolean;
};

/** Upper bounds of what the log adds to a line, and to the parts of a long one. */
const LINE_OVERHEAD_BYTES = 48;
const PART_OVERHEAD = 1.02;
/** A daemon that exits so soon after output may take more of it along, without a trace. */
const QUIET_MILLIS = 100;

const RESTARTED = "Docker restarted while output was in transit";
const OUTGROWN = "nl was disconnected from the container, and Docker's log has only the last part";
const DIFFERS = "nl was disconnected from the container, and Docker's log differs from the output";

/**
 * Reads a container's output. After an interruption, it reads the daemon's log from the start and
 * skips what was delivered. The output is then exact, or `finish` returns why not (ADR-0180).
 */
export class ContainerOutput {
  readonly reports: BackgroundReports;
  readonly #container: Dockerode.Container;
  readonly #launch: Launch;
  readonly #hold: ContainerHold;
  readonly #received: Record<OutputStream, ReceivedStream>;
  readonly #logBytes: number;
  #reading: Reading | null = null;
  #wasInterrupted = false;
  #loss = "";
  /** The final report arrived before any interruption, so the daemon has read the output to its end. */
  wasReadToEnd = false;
  /** Resolves when the current stream ends, for any reason. */
  ended: Promise<void> = Promise.resolve();

  constructor(container: Dockerode.Container, launch: Launch, adopted?: Adopted) {
    this.reports = new BackgroundReports(launch.attemptId);
    this.#container = container;
    this.#launch = launch;
    this.#hold = new ContainerHold(container);
    const { stdout = 0, stderr = 0 } = adopted?.delivered ?? {};
    this.#received = { stdout: new ReceivedStream(stdout), stderr: new ReceivedStream(stderr) };
    this.#logBytes = adopted?.logBytes ?? LOG_BYTES;
    if (adopted?.wasDaemonDown) this.#lose(RESTARTED);
    else if (adopted && hasMark(launch.directory, "log-differs")) this.#lose(DIFFERS);
  }

  /** Whether the log holds the output so far even at one line per byte, so resuming is harmless. */
  get isShort(): boolean {
    return this.#receivedBytes * (PART_OVERHEAD + LINE_OVERHEAD_BYTES) < this.#logBytes;
  }

  get #receivedBytes(): number {
    return this.#received.stdout.bytes + this.#received.stderr.bytes;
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
    if (this.#receivedBytes >= this.#logBytes) this.#lose(OUTGROWN);
    // Positions in the log mean nothing then. A gap is better than repeated output.
    if (this.#loss === OUTGROWN) await this.attach(life, life);
    else await this.#replay(life, "follow");
  }

  /** Abandons the current stream, which may not have delivered everything. */
  interrupt(): void {
    if (this.#reading?.source === "attach") this.wasReadToEnd = this.reports.isFinal;
    this.#wasInterrupted = true;
    const reading = this.#reading;
    this.#reading = null;
    reading?.stop();
    if (!reading?.life.aborted) return;
    // The log never shows the unfinished line that the daemon was holding.
    if (reading.wasBusy || reading.source === "log") this.#lose(RESTARTED);
    const forgotten = Object.values(this.#received).map((one) => one.forgetUnfinishedLine());
    if (forgotten.includes(true)) setMark(this.#launch.directory, "log-differs");
  }

  /**
   * Delivers the rest after the container's exit. Returns why the output may not be exact, or an
   * empty string. Throws if the daemon is unavailable, or the container is gone.
   */
  async finish(life: DaemonLife): Promise<string> {
    if (!this.#wasInterrupted && !this.#reading?.life.aborted) return "";
    this.interrupt();
    if (this.#receivedBytes >= this.#logBytes) this.#lose(OUTGROWN);
    if (this.#loss === OUTGROWN) return this.#loss;
    // Only a reading of the whole log shows that a follower has missed nothing.
    const isBehind = await this.#replay(life, "end");
    await this.ended;
    this.#reading = null;
    life.throwIfAborted();
    if (isBehind()) this.#lose(DIFFERS);
    return this.#loss;
  }

  async #replay(life: DaemonLife, until: "follow" | "end"): Promise<() => boolean> {
    const stream = await openLog(this.#container, until === "follow", life);
    const { stdout, stderr } = this.#received;
    const replays = { stdout: stdout.replay(), stderr: stderr.replay() };
    let logBytes = 0;
    this.#read(stream, { source: "log", life }, (name, bytes) => {
      logBytes += bytes.length * PART_OVERHEAD + countLines(bytes) * LINE_OVERHEAD_BYTES;
      // The log keeps one full file besides the current one, so a smaller log has lost nothing.
      if (logBytes >= this.#logBytes) this.#lose(OUTGROWN);
      return replays[name].take(bytes);
    });
    return () => replays.stdout.isBehind() || replays.stderr.isBehind();
  }

  #read(
    stream: Readable,
    origin: Pick<Reading, "source" | "life">,
    newPart: (name: OutputStream, bytes: Uint8Array) => Uint8Array,
  ): void {
    const stopped = new AbortController();
    const reading = { ...origin, stop: () => stopped.abort(), wasBusy: true };
    this.#reading = reading;
    let lastOutputAt = Number.NEGATIVE_INFINITY;
    const filter = this.reports.strip((name, bytes) =>
      stopped.signal.aborted ? undefined : this.#deliver(name, newPart(name, bytes)),
    );
    // A report counts as output, because it can overtake standard output.
    const onOutput: Launch["onOutput"] = (name, bytes) => {
      lastOutputAt = performance.now();
      return filter.onOutput(name, bytes);
    };
    // The log's response never ends if the daemon exits in the middle of it.
    const signals = origin.source === "log" ? [stopped.signal, origin.life] : [stopped.signal];
    const events = ["end", "close", "error"].map((event) => whenEmitted(stream, event));
    this.ended = firstOf(...events, ...signals.map(whenAborted)).then(() => {
      reading.wasBusy = performance.now() - lastOutputAt < QUIET_MILLIS;
      filter.end();
      stopped.abort();
      stream.destroy();
    });
    readStream(stream, onOutput, () => this.#lose(DIFFERS));
  }

  #deliver(name: OutputStream, bytes: Uint8Array): void | Promise<void> {
    const received = this.#received[name];
    received.add(bytes);
    if (received.differs) this.#lose(DIFFERS);
    const drained = bytes.length === 0 ? undefined : this.#launch.onOutput(name, bytes);
    return drained === undefined ? drained : this.#hold.until(drained, bytes.length);
  }

  /** A log that is too long explains every other difference. */
  #lose(cause: string): void {
    if (this.#loss === "") setMark(this.#launch.directory, "log-differs");
    if (this.#loss === "" || cause === OUTGROWN) this.#loss = cause;
  }
}

function countLines(bytes: Uint8Array): number {
  let count = 0;
  for (const byte of bytes) if (byte === 0x0a) count++;
  return count;
}
