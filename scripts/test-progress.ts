const TERMINAL_MILLIS = 500;
const LOG_MILLIS = 15_000;
const CLEAR_LINE = "\r\x1b[K";

/** Shows the running suites with their finished tests: in place on a terminal, else as lines. */
export class Progress {
  readonly #counts = new Map<string, number>();
  readonly #isTerminal = process.stdout.isTTY === true;

  constructor() {
    setInterval(() => this.#show(), this.#isTerminal ? TERMINAL_MILLIS : LOG_MILLIS).unref();
  }

  update(suite: string, finishedTests: number): void {
    this.#counts.set(suite, finishedTests);
  }

  finish(suite: string): void {
    this.#counts.delete(suite);
  }

  print(text: string): void {
    console.log(`${this.#isTerminal ? CLEAR_LINE : ""}${text}`);
  }

  #show(): void {
    const suites = [...this.#counts].map(([name, count]) => `${name} (${count} done)`);
    const line = `… ${Math.round(performance.now() / 1000)} s: ${suites.join(", ")}`;
    process.stdout.write(this.#isTerminal ? `${CLEAR_LINE}${line}` : `${line}\n`);
  }
}
