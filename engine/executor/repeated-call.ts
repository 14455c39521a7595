import { backoffMillis } from "../lib/time/backoff.ts";
import { pollDelayMillis } from "../lib/time/poll-delay.ts";
import type { Platform } from "../platform/ports.ts";

const FRACTIONS = 2 ** 32;

/** A call that is repeated while the node runs: periodically, and sooner after a failure. */
export class RepeatedCall {
  readonly #options: RepeatedCallOptions;
  #failures = 0;
  #calledAtMillis = 0;
  #isStopped = false;
  #cancel: () => void = () => {};

  constructor(options: RepeatedCallOptions) {
    this.#options = options;
  }

  /** Calls immediately, and again when due. */
  now(): void {
    if (this.#isStopped) return;
    this.#calledAtMillis = this.#options.clock.monotonicMillis();
    this.#again(pollDelayMillis(this.#calledAtMillis, this.#options.periodMillis));
    this.#options.call();
  }

  /** Called after a change that may have fixed the cause of the last failure. */
  trigger(): void {
    if (this.#failures === 0) return;
    const agoMillis = this.#options.clock.monotonicMillis() - this.#calledAtMillis;
    if (agoMillis >= this.#options.failedMillis) this.now();
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /** Retries before the period ends. */
  failed(): void {
    if (this.#isStopped) return;
    const { random, failedMillis, periodMillis } = this.#options;
    const delay = backoffMillis({
      attempt: this.#failures,
      baseMillis: failedMillis,
      maxMillis: periodMillis,
      fraction: random.below(FRACTIONS) / FRACTIONS,
    });
    this.#failures += 1;
    this.#again(Math.max(1, delay));
  }

  /** Pauses until the next call of `now`. */
  pause(): void {
    this.#cancel();
    this.#failures = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #again(millis: number): void {
    this.#cancel();
    this.#cancel = this.#options.timers.after(millis, () => this.now());
  }
}

type RepeatedCallOptions = Platform & {
  readonly periodMillis: number;
  readonly failedMillis: number;
  readonly call: () => void;
};
