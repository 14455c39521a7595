import type { UnixMillis } from "../../model/ids.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";

export type SeriesName = {
  readonly step: string;
  /** Empty for the step's files as a whole. */
  readonly pattern: string;
  /** Only files that are not nearly empty count. */
  readonly needsContent: boolean;
};

/** `share` is the percentage of the step's completed tasks that have stored such files. */
export type Member = SeriesName & { readonly share: number };

/** What the completed jobs of one time have stored. */
export type StoredFiles = {
  readonly members: readonly Member[];
  /** Some were stored without a `FileReport`. */
  readonly lacksReport: boolean;
};

export type Series = SeriesName & {
  readonly timesByShare: Map<number, SortedChunks<UnixMillis, number>>;
};

export const seriesKey = ({ step, pattern, needsContent }: SeriesName): string =>
  JSON.stringify([step, pattern, needsContent]);

/**
 * The times of one schedule, by the series of which they have files. Apply only marks the times that
 * have changed, and the next reader examines those. Derived and mutable; owned by the state store.
 */
export class SeriesIndex {
  readonly #changed = new Set<UnixMillis>();
  readonly #series = new Map<string, Series>();
  readonly #keys = new Map<UnixMillis, readonly (readonly [key: string, share: number])[]>();
  readonly #withoutReport = new Set<UnixMillis>();

  noteChange(at: UnixMillis): void {
    this.#changed.add(at);
  }

  remove(at: UnixMillis): void {
    for (const [key, share] of this.#keys.get(at) ?? []) {
      const { timesByShare } = this.#series.get(key) ?? {};
      const times = timesByShare?.get(share);
      if (times?.remove(at) && times.size === 0) timesByShare?.delete(share);
      if (timesByShare?.size === 0) this.#series.delete(key);
    }
    this.#keys.delete(at);
    this.#changed.delete(at);
    this.#withoutReport.delete(at);
  }

  /** Apply must not call it. */
  read(filesAt: (at: UnixMillis) => StoredFiles): {
    readonly series: readonly Series[];
    readonly withoutReport: ReadonlySet<UnixMillis>;
  } {
    for (const at of this.#changed) {
      this.remove(at);
      this.#add(at, filesAt(at));
    }
    return { series: [...this.#series.values()], withoutReport: this.#withoutReport };
  }

  #add(at: UnixMillis, { members, lacksReport }: StoredFiles): void {
    const keys = members.map(({ share, ...name }) => {
      const key = seriesKey(name);
      const series = this.#series.getOrInsert(key, { ...name, timesByShare: new Map() });
      series.timesByShare
        .getOrInsertComputed(share, () => new SortedChunks((a, b) => a - b))
        .insert(at);
      return [key, share] as const;
    });
    this.#keys.set(at, keys);
    if (lacksReport) this.#withoutReport.add(at);
  }
}
