import { existsSync, readFileSync } from "node:fs";
import { orNull } from "../../lib/result.ts";

/** The hardware clock has a resolution of one second. */
const PAUSE_MILLIS = 3_000;
const HARDWARE_CLOCK = "/sys/class/rtc/rtc0/since_epoch";

/** Clocks that may keep running while the machine is paused. Each returns null if unavailable. */
const OUTSIDE: readonly (() => number | null)[] = [hardwareMillis, () => Date.now()];

/**
 * Detects that a virtual machine was paused, which stops its boot clock. The hardware clock
 * belongs to the hypervisor and keeps running. Without one, many systems set the wall clock
 * afterwards.
 */
export class PauseWatch {
  readonly #clocks: typeof OUTSIDE;
  /** Each clock's offset from the boot clock at the last check. */
  #ahead: readonly (number | null)[] = [];

  constructor(clocks = OUTSIDE) {
    this.#clocks = clocks;
  }

  /**
   * Whether the machine may have been paused since the last check. Setting a clock looks the same.
   */
  check(bootMillis: number): boolean {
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

let hasHardwareClock: boolean | undefined;

function hardwareMillis(): number | null {
  // Some machines have no hardware clock, and an exception at every start of a task is expensive.
  hasHardwareClock ??= existsSync(HARDWARE_CLOCK);
  if (!hasHardwareClock) return null;
  return orNull(() => Number(readFileSync(HARDWARE_CLOCK, "latin1")) * 1000);
}
