import type { TaskUsage } from "../../model/usage/local-usage.ts";
import { type MeasuredUse, NOT_MEASURED, peakMemoryOf } from "../../model/usage/measured-use.ts";
import { largerUse, type UsageSample } from "./usage-sample.ts";

export type LiveUse = Omit<TaskUsage, "attemptId">;

export type UsageSource = {
  /** Never throws. */
  readonly read: () => UsageSample | Promise<UsageSample>;
  /**
   * Whether the totals can still be read after the task has exited. If not, whatever the task used
   * after the last sample is lost, so samples are frequent.
   */
  readonly outlivesTask: boolean;
  /** The `performance.now()` before the task was started. A busy host creates its meter later. */
  readonly startedAtMillis?: number;
};

/** The pause between frequent samples as a share of the task's age, which bounds the error. */
const AGE_SHARE = 1 / 40;
const PAUSE_MILLIS_MIN = 25;
const PAUSE_MILLIS_MAX = 2_000;
/** Several periods of the CPU limit, during each of which a throttled task runs and then waits. */
const RATE_MILLIS_MIN = 500;

type CpuReading = { readonly cpuTimeMillis: number; readonly atMillis: number };

/** Samples one task until `stop`, and keeps its totals and its current use. */
export class UsageMeter {
  readonly #source: UsageSource;
  readonly #startedAtMillis: number;
  #total: MeasuredUse = NOT_MEASURED;
  #memoryBytes: number | null = null;
  #cpuUsedMillis: number | null = null;
  #rateFrom: CpuReading | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isReading = false;
  #isStopped = false;

  constructor(source: UsageSource) {
    this.#source = source;
    this.#startedAtMillis = source.startedAtMillis ?? performance.now();
    // Counters that outlive a task start with it. Others may be those of an adopted container.
    if (source.outlivesTask) this.#rateFrom = { cpuTimeMillis: 0, atMillis: this.#startedAtMillis };
    this.#schedule();
  }

  /** Does not wait for an asynchronous source, whose previous sample is returned instead. */
  live(): LiveUse {
    this.sample();
    return {
      cpuUsedMillis: this.#cpuUsedMillis ?? undefined,
      memoryUsedBytes: this.#memoryBytes ?? undefined,
      peakMemoryBytes: peakMemoryOf(this.#total) ?? undefined,
      cpuTimeMillis: this.#total.cpuTimeMillis ?? undefined,
      throttledMillis: this.#total.throttledMillis ?? undefined,
    };
  }

  sample(): void {
    if (this.#isReading || this.#isStopped) return;
    const sample = this.#source.read();
    if (sample instanceof Promise) {
      this.#isReading = true;
      void sample.then((arrived) => this.#take(arrived));
    } else {
      this.#take(sample);
    }
  }

  /** Returns the totals of all samples. */
  stop(): MeasuredUse {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    return this.#total;
  }

  #schedule(): void {
    const share = (performance.now() - this.#startedAtMillis) * AGE_SHARE;
    const frequent = Math.min(Math.max(share, PAUSE_MILLIS_MIN), PAUSE_MILLIS_MAX);
    const tick = (): void => {
      this.sample();
      this.#schedule();
    };
    this.#timer = setTimeout(tick, this.#source.outlivesTask ? PAUSE_MILLIS_MAX : frequent).unref();
  }

  #take(sample: UsageSample): void {
    this.#isReading = false;
    const peakMemoryBytes = Math.max(sample.peakMemoryBytes, sample.memoryBytes ?? 0);
    this.#total = largerUse(this.#total, { ...sample, peakMemoryBytes });
    this.#memoryBytes = sample.memoryBytes;
    if (sample.cpuTimeMillis === null) this.#cpuUsedMillis = null;
    else this.#updateRate({ cpuTimeMillis: sample.cpuTimeMillis, atMillis: performance.now() });
  }

  #updateRate(now: CpuReading): void {
    this.#rateFrom ??= now;
    const millis = now.atMillis - this.#rateFrom.atMillis;
    if (millis < RATE_MILLIS_MIN) return;
    const used = Math.max(0, now.cpuTimeMillis - this.#rateFrom.cpuTimeMillis);
    this.#cpuUsedMillis = Math.round((used / millis) * 1000);
    this.#rateFrom = now;
  }
}
