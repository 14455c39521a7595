import type { Peaks, TimeSpan } from "../../../proto/gen/nl/v1/history.ts";
import type { Job } from "../../state/cluster-state.ts";
import { Buckets, type Period } from "./period.ts";

/** The minutes of a week, which is the default retention. Exact peaks would need a sort of all spans. */
const INTERVALS_MAX = 10_080;
const INTERVAL_MILLIS_MIN = 1_000;

/** The highest load in a period. The intervals of a chart are so long that they hide it. */
export class PeakLoad {
  readonly #intervalMillis: number;
  readonly #loads: Readonly<Record<"waiting" | "running" | "cpuMillis" | "memoryBytes", Buckets>>;

  constructor(period: Period) {
    const millis = period.until - period.since;
    const count = Math.min(Math.ceil(millis / INTERVAL_MILLIS_MIN), INTERVALS_MAX);
    const load = (): Buckets => new Buckets(period, count, INTERVALS_MAX);
    this.#intervalMillis = millis / count;
    this.#loads = { waiting: load(), running: load(), cpuMillis: load(), memoryBytes: load() };
  }

  add({ spec }: Job, spans: readonly TimeSpan[]): void {
    const { waiting, running, cpuMillis, memoryBytes } = this.#loads;
    const reserved = spec.placement;
    for (const { kind, from, to } of spans) {
      if (kind === "waiting") {
        waiting.cover(from, to);
        continue;
      }
      running.cover(from, to);
      cpuMillis.cover(from, to, reserved.cpuMillis);
      memoryBytes.cover(from, to, reserved.memoryBytes);
    }
  }

  peaks(): Peaks {
    const all = Object.entries(this.#loads).map(([of, load]) => ({ of, ...load.peak() }));
    return { intervalMillis: this.#intervalMillis, highest: all.filter(({ value }) => value > 0) };
  }
}
