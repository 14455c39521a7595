import { needsBackgroundWork } from "../../../model/jobs/background-work.ts";
import { BackgroundWait } from "../process/background-wait.ts";
import type { Descendants } from "../process/sandbox-init.ts";
import type { TaskLaunch } from "../task-driver.ts";

type Options = {
  readonly launch: TaskLaunch;
  /** Called once, and only if the element leaves processes behind. Returns how to list them. */
  readonly findProcesses: () => Descendants;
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
    this.#wait = new BackgroundWait(options.launch);
  }

  /** Complete before the starter reports the element's end. */
  get killedProcesses(): readonly string[] {
    return this.#killedProcesses;
  }

  onBackground(holdsOutput: boolean): void {
    this.#holdsOutput = holdsOutput;
    if (this.#state !== "running") return;
    this.#state = "waiting";
    const { findProcesses, launch } = this.#options;
    const background = { ...findProcesses(), holdsOutput: () => this.#holdsOutput };
    void this.#wait.run(background, needsBackgroundWork(launch.spec)).then((names) => {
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
