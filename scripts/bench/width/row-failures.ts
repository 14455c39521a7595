import { median } from "../lab/statistics.ts";
import { verdictOf } from "../lab/verdict.ts";

/** The large size is this many times the small one. */
export const GROWTH = 10;

/** The CPU milliseconds of one row in one round. */
export type Sample = { readonly current: number; readonly released: number };

export type MeasuredRow = {
  /** Empty if the work has no size. */
  readonly small: readonly Sample[];
  readonly large: readonly Sample[];
  /** The highest ratio to the last release at the large size. */
  readonly limit?: number | undefined;
};

export const medianRatio = (samples: readonly Sample[]): number =>
  median(samples.map(({ current, released }) => current / released));

/** Why a row fails; empty if it passes. It needs at least two rounds. */
export function rowFailures({ small, large, limit = Infinity }: MeasuredRow): readonly string[] {
  const exceedsOne = (ratios: readonly number[]): boolean =>
    ratios.length > 0 && verdictOf(ratios).isSlower;
  const isSlower = (samples: readonly Sample[]): boolean =>
    exceedsOne(samples.map(({ current, released }) => current / released));
  const growth = small.map(({ current }, at) => (large[at]?.current ?? NaN) / current / GROWTH);
  return [
    ...(isSlower(small) || isSlower(large) ? ["slower"] : []),
    ...(exceedsOne(growth) ? ["grows too fast"] : []),
    ...(medianRatio(large) > limit ? [`over ${limit}`] : []),
  ];
}
