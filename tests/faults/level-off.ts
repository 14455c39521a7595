/** The growth of one node that counts as noise, besides `GROWTH_SHARE_MAX`. */
const NOISE = {
  "memory MiB": 8,
  "disk MiB": 1,
  inodes: 20,
  "open files": 10,
  cgroups: 10,
  processes: 8,
} as const;

const GROWTH_SHARE_MAX = 0.1;

export type Resource = keyof typeof NOISE;
export type Usage = Readonly<Record<Resource, number>>;

export const RESOURCES = Object.keys(NOISE) as readonly Resource[];

const HELD_BY_TASKS: readonly Resource[] = ["open files", "cgroups", "processes"];

/**
 * Compares the last quarter of a node's samples with the second, by their medians, and describes
 * each resource that has grown. The first quarter is left for caches and retention to fill.
 */
export function findGrowth(
  samples: readonly Partial<Usage>[],
  resources: readonly Resource[] = RESOURCES,
): readonly string[] {
  const quarter = Math.floor(samples.length / 4);
  if (quarter === 0) return ["there are too few samples"];
  const before = medianUsage(samples.slice(quarter, 2 * quarter));
  const after = medianUsage(samples.slice(-quarter));
  const unmeasured = resources.filter((name) => !(after[name] > 0));
  if (unmeasured.length > 0) return unmeasured.map((name) => `${name} could not be measured`);
  return resources
    .filter((name) => !(after[name] <= before[name] * (1 + GROWTH_SHARE_MAX) + NOISE[name]))
    .map((name) => `${name} grew from ${before[name].toFixed(1)} to ${after[name].toFixed(1)}`);
}

export function medianUsage(samples: readonly Partial<Usage>[]): Usage {
  const median = (name: Resource): number =>
    samples.map((sample) => sample[name] ?? 0).sort((a, b) => a - b)[samples.length >> 1] ??
    Number.NaN;
  return Object.fromEntries(RESOURCES.map((name) => [name, median(name)])) as Usage;
}

/**
 * Replaces each sample's counts of what tasks hold with the lowest of the last `window` samples.
 *
 * A warm sandbox has about 17 open files, so a worker goes from 43 to over 90 and back with each map.
 * The median then depends on how long the maps take. A leak raises the lowest count too.
 */
export function withoutTaskPeaks(samples: readonly Usage[], window: number): readonly Usage[] {
  return samples.map((sample, at) => {
    const recent = samples.slice(Math.max(0, at + 1 - window), at + 1);
    const lowest = HELD_BY_TASKS.map((name) => [name, Math.min(...recent.map((one) => one[name]))]);
    return { ...sample, ...Object.fromEntries(lowest) };
  });
}
