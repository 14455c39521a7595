import { readFileSync } from "node:fs";

/** The hardware clock tells whole seconds. */
const PAUSE_MILLIS = 3_000;

/** Clocks that may go on while the machine does not; null where there is none. */
const OUTSIDE: readonly (() => number | null)[] = [hardwareMillis, () => Date.now()];

/**
 * A virtual machine that is paused does not notice: its clock since boot stands still. Its hardware
 * clock is the hypervisor's, and goes on; where there is none, many set the wall clock afterwards.
 */
export class PauseWatch {
  readonly #clocks: typeof OUTSIDE;
  /** How far each was ahead of the clock since boot at the last look. */
  #ahead: readonly (number | null)[] = [];

  constructor(clocks = OUTSIDE) {
    this.#clocks = clocks;
  }

  /**
   * Whether the machine may have been paused since the last look. No proof: somebody may have set a
   * clock.
   */
  look(bootMillis: number): boolean {
    const before = this.#ahead;
    this.#ahead = this.#clocks.map((read) => {
      const millis = read();
      return millis === null ? null : millis - bootMillis;
    });
    return this.#ahead.some((ahead, at) => {
      const last = before[at] ?? null;
      return ahead !== null && last !== null && ahead - last > PAUSE_MILLIS;
    });
  }
}

function hardwareMillis(): number | null {
  try {
    return Number(readFileSync("/sys/class/rtc/rtc0/since_epoch", "latin1")) * 1000;
  } catch {
    return null; // Some machines have none.
  }
}
