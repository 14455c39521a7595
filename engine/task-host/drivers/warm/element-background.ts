import { BackgroundWait } from "../process/background-wait.ts";

type Options = {
  readonly graceMillis: number;
  /** Called once, and only if the element leaves processes behind. Returns how to list them. */
  readonly findProcesses: () => () => readonly number[];
  /** Lets the starter end the element. */
  readonly release: () => void;
};

/** Waits for the processes that one element leaves behind, as its starter reports them. */
export class ElementBackground {
  readonly #options: Options;
  readonly #wait: BackgroundWait;
  #state: "running" | "waiting" | "released" = "running";
  #holdsOutput = false;
  #killedProcesses: readonly string[] = [];

  constructor(options: Options) {
    this.#options = options;
    this.#wait = new BackgroundWait(options.graceMillis);
  }

  /** Complete before the starter reports the element's end. */
  get killedProcesses(): readonly string[] {
    return this.#killedProcesses;
  }

  onBackground(holdsOutput: boolean): void {
    this.#holdsOutput = holdsOutput;
    if (this.#state !== "running") return;
    this.#state = "waiting";
    const processes = this.#options.findProcesses();
    void this.#wait.run({ processes, holdsOutput: () => this.#holdsOutput }).then((names) => {
      this.#killedProcesses = names;
      this.#release();
    });
  }

  onTerminated(): void {
    this.#wait.onTerminated();
  }

  /** Like `cancel`, but processes that the starter has reported still get TERM. */
  shorten(): void {
    if (this.#state === "waiting") this.#wait.shorten();
    else this.cancel();
  }

  /** Releases the element even before the starter's report, which backpressure can delay. */
  cancel(): void {
    this.#wait.cancel();
    if (this.#state === "running") this.#release();
  }

  #release(): void {
    this.#state = "released";
    this.#options.release();
  }
}
