import { pollDelayMillis } from "../../lib/poll-delay.ts";
import { mayBeExempt } from "../../state/nodes/lease-exemption.ts";
import type { LeaderDutiesOptions } from "../leadership.ts";

type Sleep = { readonly fromMillis: number; readonly untilMillis: number };

/** Older sleeps are forgotten, and count toward timeouts again. */
const SLEEPS_MAX = 1_000;
/** A poll that is this many periods after the last one was not just delayed by load. */
const SLEEP_PERIODS = 4;

/**
 * The times for which a cluster on one machine was suspended or paused (ADR 58). Every server keeps
 * its own log, because any of them may lead afterwards.
 */
export class SleepLog {
  readonly #options: LeaderDutiesOptions;
  readonly #sleeps: Sleep[] = [];
  #awakeAtMillis: number;
  #cancelPoll: () => void = () => {};

  constructor(options: LeaderDutiesOptions) {
    this.#options = options;
    this.#awakeAtMillis = options.clock.monotonicMillis();
    this.#poll();
  }

  /** How much of the last `millis` the cluster has slept. Other machines would have kept running. */
  asleepMillis(millis: number): number {
    const { replica, nodeId } = this.#options;
    if (!mayBeExempt(replica.view, nodeId)) return 0;
    const since = this.#update() - millis;
    return this.#sleeps.reduce(
      (sum, { fromMillis, untilMillis }) =>
        sum + Math.max(0, untilMillis - Math.max(fromMillis, since)),
      0,
    );
  }

  stop(): void {
    this.#cancelPoll();
  }

  #poll(): void {
    const { timers, settings } = this.#options;
    const delayMillis = pollDelayMillis(this.#update(), settings.watchMillis);
    this.#cancelPoll = timers.after(delayMillis, () => this.#poll());
  }

  /** Returns the current time. */
  #update(): number {
    const { clock, settings } = this.#options;
    const sleep = { fromMillis: this.#awakeAtMillis, untilMillis: clock.monotonicMillis() };
    this.#awakeAtMillis = sleep.untilMillis;
    const isLong = sleep.untilMillis - sleep.fromMillis >= SLEEP_PERIODS * settings.watchMillis;
    if (isLong) this.#sleeps.push(sleep);
    if (this.#sleeps.length > SLEEPS_MAX) this.#sleeps.shift();
    return sleep.untilMillis;
  }
}
