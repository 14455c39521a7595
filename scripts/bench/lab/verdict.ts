/** How the time of one build compares with another's over rounds in which both ran. */
export type Verdict = {
  /** The geometric mean of new time / old time. */
  readonly ratio: number;
  /** The factor by which `ratio` may be off, with 98 % confidence. */
  readonly noise: number;
  readonly isSlower: boolean;
};

/** Student's t for 1 % in one tail, by the number of rounds minus two. The last is for any more. */
const T_VALUES = [31.82, 6.96, 4.54, 3.75, 3.36, 3.14, 3.0, 2.9, 2.82, 2.76, 2.72, 2.68, 2.65];
/** Two clusters of one build differ by this much for as long as they run, which no round shows. */
const NOISE_MIN = 1.05;

/** `ratios` has new time / old time of each round; at least two. */
export function verdictOf(ratios: readonly number[]): Verdict {
  const logs = ratios.map(Math.log);
  const count = logs.length;
  const mean = sum(logs) / count;
  const variance = sum(logs.map((value) => (value - mean) ** 2)) / (count - 1);
  const t = T_VALUES[Math.min(count - 2, T_VALUES.length - 1)] ?? Number.NaN;
  const noise = Math.max(NOISE_MIN, Math.exp(t * Math.sqrt(variance / count)));
  const ratio = Math.exp(mean);
  // Negated, so that a row without a valid time fails.
  return { ratio, noise, isSlower: !(ratio <= noise) };
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
