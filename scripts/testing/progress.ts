const TERMINAL_MILLIS = 500;
const LOG_MILLIS = 15_000;
const CLEAR_LINE = "\r\x1b[K";

/** Shows how many tests have finished: in place on a terminal, else as lines. */
export class Progress {
  readonly #isTerminal = process.stdout.isTTY === true;
  readonly #started = performance.now();
  readonly #timer = setInterval(
    () => this.#show(),
    this.#isTerminal ? TERMINAL_MILLIS : LOG_MILLIS,
  );
  #finishedTests = 0;

  /** `bun test --dots` prints a dot for each finished test. */
  onOutput(chunk: string): void {
    this.#finishedTests += (chunk.match(/^\.+$/gm) ?? []).join("").length;
  }

  stop(): void {
    clearInterval(this.#timer);
    if (this.#isTerminal) process.stdout.write(CLEAR_LINE);
  }

  #show(): void {
    const seconds = Math.round((performance.now() - this.#started) / 1000);
    const line = `… ${seconds} s: ${this.#finishedTests} tests done`;
    process.stdout.write(this.#isTerminal ? `${CLEAR_LINE}${line}` : `${line}\n`);
  }
}
