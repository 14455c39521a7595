import type { World } from "../cli/world.ts";
import type { Targets } from "../output/log-lines.ts";
import type { OutputTarget } from "../print/output-target.ts";

/** At this size all lines are printed, even if earlier ones may still arrive. */
const HELD_BYTES_MAX = 8 * 1024 * 1024;

type Lines = { readonly at: number; readonly target: OutputTarget; readonly bytes: Uint8Array };

/** Holds back the lines of several jobs, to print them in order of time. */
export class TimedLines {
  /** The time of the newest line so far, by the clock of its node. */
  latestAt = 0;
  readonly #stdout: OutputTarget;
  readonly #stderr: OutputTarget;
  #held: Lines[] = [];
  #heldBytes = 0;
  #printing = Promise.resolve();

  constructor(world: Pick<World, "target">) {
    this.#stdout = world.target("stdout");
    this.#stderr = world.target("stderr");
  }

  /** The targets of one job. `now` returns the time of what is being written. */
  targets(now: () => number): Targets {
    const held = (target: OutputTarget): OutputTarget => ({
      truncate: target.truncate,
      write: (bytes) => this.#add({ at: now(), target, bytes }),
    });
    return { stdout: held(this.#stdout), stderr: held(this.#stderr) };
  }

  /** Prints the lines up to this time. */
  flush(until: number): Promise<void> {
    const due = this.#held.filter(({ at }) => at <= until).sort((a, b) => a.at - b.at);
    this.#held = this.#held.filter(({ at }) => at > until);
    this.#heldBytes -= due.reduce((sum, { bytes }) => sum + bytes.length, 0);
    this.#printing = this.#printing.then(async () => {
      for (const { target, bytes } of due) await target.write(bytes);
    });
    return this.#printing;
  }

  async #add(lines: Lines): Promise<void> {
    this.#held.push(lines);
    this.#heldBytes += lines.bytes.length;
    this.latestAt = Math.max(this.latestAt, lines.at);
    // Waiting for the printer keeps a slow reader from filling the memory.
    await (this.#heldBytes > HELD_BYTES_MAX
      ? this.flush(Number.POSITIVE_INFINITY)
      : this.#printing);
  }
}
