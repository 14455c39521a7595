import { pollDelayMillis } from "../../lib/time/poll-delay.ts";
import type { Sleep } from "../../platform/clock.ts";
import { activeMillis, pausedMillis } from "../../state/cluster/pause.ts";
import { exemptionFor } from "../../state/nodes/lease-exemption.ts";
import type { LeaderDutiesOptions } from "../leadership.ts";

type Options = Pick<
  LeaderDutiesOptions,
  "nodeId" | "replica" | "clock" | "timers" | "settings" | "sleepStore"
>;

/** Older sleeps are forgotten, and count toward timeouts again. */
const SLEEPS_MAX = 1_000;
/** A poll that is this many periods after the last one was not just delayed by load. */
const SLEEP_PERIODS = 4;

/**
 * The times for which the one machine of all servers was suspended or frozen (ADR-0058). Every
 * server keeps its own log, because any of them may lead afterwards.
 */
export class SleepLog {
  readonly #options: Options;
  readonly #sleeps: Sleep[];
  #awakeAtMillis: number;
  #cancelPoll: () => void = () => {};

  constructor(options: Options) {
    this.#options = options;
    this.#sleeps = [...(options.sleepStore?.read() ?? [])];
    this.#awakeAtMillis = options.clock.monotonicMillis();
    this.#poll();
  }

  /** How much of the last `millis` the cluster has slept, or was paused by an operator. */
  inactiveMillis(millis: number): number {
    this.#update();
    const { clock, replica } = this.#options;
    const now = replica.time();
    // Sleeps are in this machine's time, and pauses in log time.
    const offsetMillis = now - clock.now();
    let sum = pausedMillis(replica.view, now - millis, now);
    for (const { fromMillis, untilMillis } of this.#sleeps) {
      const from = Math.max(fromMillis + offsetMillis, now - millis);
      const until = untilMillis + offsetMillis;
      sum += Math.max(0, activeMillis(replica.view, from, until));
    }
    return sum;
  }

  stop(): void {
    this.#cancelPoll();
  }

  #poll(): void {
    const { timers, settings } = this.#options;
    const delayMillis = pollDelayMillis(this.#update(), settings.watchMillis);
    this.#cancelPoll = timers.after(delayMillis, () => this.#poll());
  }

  /** Returns the current monotonic time. */
  #update(): number {
    const { clock, settings } = this.#options;
    const now = clock.monotonicMillis();
    const passedMillis = now - this.#awakeAtMillis;
    this.#awakeAtMillis = now;
    if (passedMillis >= SLEEP_PERIODS * settings.watchMillis) this.#record(passedMillis);
    return now;
  }

  #record(millis: number): void {
    const { replica, nodeId, clock, sleepStore } = this.#options;
    // Servers on other machines would have kept running.
    if (!exemptionFor(replica.view, nodeId).isExempt) return;
    const untilMillis = clock.now();
    this.#sleeps.push({ fromMillis: untilMillis - millis, untilMillis });
    if (this.#sleeps.length > SLEEPS_MAX) this.#sleeps.shift();
    sleepStore?.write(this.#sleeps);
  }
}
