import type { UnixMillis } from "../../../engine/model/ids.ts";
import type { Clock } from "../../../engine/platform/clock.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import type { SimRandom } from "./sim-random.ts";
import type { VirtualTime } from "./virtual-time.ts";

/** Unwinds the code of a process that dies in the middle of its own turn. */
class ProcessDied extends Error {}

/**
 * One machine's clocks, which its processes share and which survive a crash. The monotonic clocks
 * of two machines are unrelated and drift apart.
 */
export class SimClock implements Clock {
  readonly #time: VirtualTime;
  readonly #startMillis: number;
  readonly #rate: number;
  /** How far the wall clock is off; the nemesis makes it jump. */
  wallOffsetMillis = 0;

  constructor(time: VirtualTime, random: SimRandom) {
    this.#time = time;
    this.#startMillis = random.between(...MONOTONIC_START_MILLIS);
    this.#rate = random.between(1 - DRIFT_MAX, 1 + DRIFT_MAX);
  }

  /** How long it really takes until so much has passed on this clock. */
  trueMillis(millis: number): number {
    return millis / this.#rate;
  }

  /** Timers follow the clock of their machine. */
  timersOf(process: Timers): Timers {
    return {
      after: (millis, callback) => process.after(this.trueMillis(millis), callback),
      soon: (callback) => process.soon(callback),
    };
  }

  now(): UnixMillis {
    return Math.floor(EPOCH_MILLIS + this.#time.now + this.wallOffsetMillis) as UnixMillis;
  }

  monotonicMillis(): number {
    return this.#startMillis + this.#time.now * this.#rate;
  }
}

/** When every run begins, on a clock that is right. */
export const EPOCH_MILLIS = 1_700_000_000_000;
const MONOTONIC_START_MILLIS = [5_000, 5_000_000] as const;
/** A hundred times the drift of a quartz clock. Leases allow for 10%. */
const DRIFT_MAX = 0.02;

/**
 * One life of an operating-system process. All of its work passes through `run`: events for a dead
 * process are dropped, and those for a frozen one wait until it thaws.
 */
export class SimProcess implements Timers {
  /** The one whose turn it is, for what a real process keeps in a global. */
  static running: SimProcess | null = null;
  readonly #time: VirtualTime;
  readonly #afterTurn: () => void;
  readonly #onSelfKill: () => void;
  #state: "running" | "frozen" | "dead" = "running";
  #waiting: (() => void)[] = [];
  #fatalCallIn = 0;
  #onBeat: () => void = () => {};

  constructor(options: {
    readonly time: VirtualTime;
    /** Called after everything that ran inside this process. */
    readonly afterTurn: () => void;
    /** Called when the process died inside its own turn, after the turn was unwound. */
    readonly onSelfKill: () => void;
  }) {
    this.#time = options.time;
    this.#afterTurn = options.afterTurn;
    this.#onSelfKill = options.onSelfKill;
  }

  get nowMillis(): number {
    return this.#time.now;
  }

  get isDead(): boolean {
    return this.#state === "dead";
  }

  run(turn: () => void): void {
    if (this.#enter(turn)) this.#afterTurn();
  }

  /**
   * External events only enter an inbox (platform/completion.ts), so the turn to observe is the one
   * that processes them.
   */
  arrive(turn: () => void): void {
    this.#enter(turn);
  }

  /** True when the turn ran to its end. */
  #enter(turn: () => void): boolean {
    if (this.#state === "dead") return false;
    if (this.#state === "frozen") {
      this.#waiting.push(turn);
      return false;
    }
    const outer = SimProcess.running;
    SimProcess.running = this;
    try {
      turn();
    } catch (error) {
      if (!(error instanceof ProcessDied)) throw error;
      this.#onSelfKill();
      return false;
    } finally {
      SimProcess.running = outer;
    }
    return true;
  }

  after(millis: number, callback: () => void): () => void {
    let isCancelled = false;
    const cancel = this.#time.after(millis, () => {
      // A frozen process finds the timer due when it thaws, unless it cancels it first.
      this.run(() => {
        if (!isCancelled) callback();
      });
    });
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  soon(callback: () => void): void {
    this.#time.soon(() => this.run(callback));
  }

  freeze(): void {
    if (this.#state === "running") this.#state = "frozen";
  }

  thaw(): void {
    if (this.#state !== "frozen") return;
    this.#state = "running";
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const turn of waiting) this.#time.soon(() => this.run(turn));
  }

  /** Calls `then` once, right after this process has requested a lease from its leader. */
  afterNextBeat(then: () => void): void {
    this.#onBeat = then;
  }

  /** For the control link: a heartbeat has left. */
  beatLeft(): void {
    const then = this.#onBeat;
    this.#onBeat = () => {};
    this.#time.soon(then);
  }

  die(): void {
    this.#state = "dead";
    this.#waiting = [];
  }

  /** The process will die inside its n-th call of a port from now: between two of its effects. */
  dieInPortCall(n: number): void {
    this.#fatalCallIn = n;
  }

  /** Ports call this first. */
  portCalled(): void {
    if (this.#state === "dead") throw new ProcessDied();
    if (this.#fatalCallIn === 0) return;
    this.#fatalCallIn -= 1;
    if (this.#fatalCallIn === 0) {
      this.#state = "dead";
      throw new ProcessDied();
    }
  }
}
