import type { UnixMillis } from "../../model/ids.ts";
import { SortedChunks } from "./sorted-chunks.ts";

export type SeriesName = {
  readonly step: string;
  /** Empty for the step's files as a whole. */
  readonly pattern: string;
  /** Only files that are not nearly empty count. */
  readonly needsContent: boolean;
};

/** `share` is the percentage of the step's completed tasks that have stored such files. */
export type SeriesMember = SeriesName & { readonly share: number };

/** What the completed jobs of one time have stored. */
export type StoredFiles = {
  readonly members: readonly SeriesMember[];
  /** Some were stored without a `FileReport`. */
  readonly lacksReport: boolean;
};

export type Series = SeriesName & { readonly byShare: Map<number, Group> };

/** The members of a series that have the same share. */
type Group = {
  readonly key: string;
  readonly share: number;
  readonly times: SortedChunks<UnixMillis, number>;
};

/**
 * The times of one schedule, by the series of which they have files. Apply only marks the times that
 * have changed, and the next reader examines those. Derived and mutable; owned by the state store.
 */
export class SeriesIndex {
  /** The times at which files were stored without a `FileReport`. */
  readonly withoutReport = new Set<UnixMillis>();
  readonly #changed = new Set<UnixMillis>();
  readonly #series = new Map<string, Series>();
  readonly #groups = new Map<UnixMillis, readonly Group[]>();

  /** Current only after a complete `update`. */
  series(): Iterable<Series> {
    return this.#series.values();
  }

  noteChange(at: UnixMillis): void {
    this.#changed.add(at);
  }

  remove(at: UnixMillis): void {
    for (const { key, share, times } of this.#groups.get(at) ?? []) {
      if (!times.remove(at) || times.size > 0) continue;
      const { byShare } = this.#series.get(key) ?? {};
      byShare?.delete(share);
      if (byShare?.size === 0) this.#series.delete(key);
    }
    this.#groups.delete(at);
    this.#changed.delete(at);
    this.withoutReport.delete(at);
  }

  /** Examines up to `countMax` changed times, and returns their number. Apply must not call it. */
  update(filesAt: (at: UnixMillis) => StoredFiles, countMax: number): number {
    const times = this.#changed.values().take(countMax).toArray();
    for (const at of times) {
      this.remove(at);
      const { members, lacksReport } = filesAt(at);
      const groups = members.map((member) => this.#groupOf(member));
      for (const group of groups) group.times.insert(at);
      this.#groups.set(at, groups);
      if (lacksReport) this.withoutReport.add(at);
    }
    return times.length;
  }

  #groupOf({ step, pattern, needsContent, share }: SeriesMember): Group {
    const key = JSON.stringify([step, pattern, needsContent]);
    return this.#series
      .getOrInsertComputed(key, () => ({ step, pattern, needsContent, byShare: new Map() }))
      .byShare.getOrInsertComputed(share, () => ({
        key,
        share,
        times: new SortedChunks((a, b) => a - b),
      }));
  }
}
