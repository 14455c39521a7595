/** Prepares work on an input of this length. Only the returned function is measured. */
type Work = (length: number) => () => unknown;

const SIZE_RATIO = 16;
/** Linear work grows 16 times, and quadratic work 256 times. */
const GROWTH_MAX = 48;
const SAMPLES = 5;

/**
 * Whether the cost of work grows faster than its input. The cost is CPU time, to which other
 * processes add nothing. Compilation and garbage collection only add to it, so one cheap sample of
 * the long input proves the work linear, whatever the others took.
 */
export async function isSuperlinear(work: Work, length: number): Promise<boolean> {
  // Quadratic work takes at least a tenth of a nanosecond for each pair of characters.
  const floorMicros = length ** 2 / 10_000;
  let shortMicros = Number.POSITIVE_INFINITY;
  let longMicros = Number.POSITIVE_INFINITY;
  for (let sample = 0; sample < SAMPLES; sample++) {
    longMicros = Math.min(longMicros, await cpuMicros(work(length)));
    if (longMicros < floorMicros) return false;
    shortMicros = Math.min(shortMicros, await cpuMicros(work(length / SIZE_RATIO)));
  }
  return longMicros > GROWTH_MAX * shortMicros;
}

async function cpuMicros(run: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await run();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}
