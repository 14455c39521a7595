import { utimesSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../../lib/result.ts";
import type { DaemonLife } from "../watch.ts";

/** The modification time of init's program, in seconds, that `init.c` waits on. */
const DELAY_TIME = 1;

/**
 * Keeps containers from exiting while no daemon reads their output. The next daemon would discard
 * what an exited one has printed meanwhile (ADR-0180). The sign is on init's own program, which
 * every container has mounted and none can change.
 */
export class ExitDelay {
  readonly #program: string;
  #count = 0;

  constructor(hostDirectory: string) {
    this.#program = join(hostDirectory, "init");
    // The previous host may have died during a delay.
    this.#add(0);
  }

  /** Delays exits from the end of `life` until the returned function is called. */
  after(life: DaemonLife): () => void {
    const begin = (): void => this.#add(1);
    if (life.aborted) begin();
    else life.addEventListener("abort", begin);
    return () => {
      life.removeEventListener("abort", begin);
      if (life.aborted) this.#add(-1);
    };
  }

  /** Without the sign, a container that exits during the outage reports a loss of output. */
  #add(change: number): void {
    this.#count += change;
    const time = this.#count > 0 ? DELAY_TIME : new Date();
    succeeds(() => utimesSync(this.#program, time, time));
  }
}
