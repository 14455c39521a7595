/** One running task with directories on the node's disk. */
export type TaskSpace = {
  readonly id: string;
  /** Since free space fell below `SCARCE` times `min-free`, or since its files were unpacked. */
  readonly grownBytes: number;
  /** The part of that growth that is in `user-cache`, which stopping the task does not free. */
  readonly grownCacheBytes: number;
  /** Some of its files or descriptors cannot be read, so it may have grown more. */
  readonly isOpaque: boolean;
};

export type HostReading = { readonly freeBytes: number; readonly minFreeBytes: number };

type HostItems = {
  /** Decoded inputs, or kept /work directories that `planKeptWork` has not freed yet. */
  readonly hasUnpackCache: boolean;
  /** Oldest first. */
  readonly tasks: readonly TaskSpace[];
};

export type StopCause = "grown" | "cache" | "opaque";

export type HostStep =
  | { readonly kind: "none" | "clear-cache" }
  | {
      readonly kind: "stop-task";
      readonly id: string;
      readonly cause: StopCause;
    };

/** Multiples of `min-free`. Below the first, the growth of tasks counts. */
export const SCARCE = 2;
/** What a task has put into `user-cache` stays, so it is stopped while the node still accepts jobs. */
const CACHE_FLOOR = 1.5;
/** The disk is really full: output is no longer stored, and opaque tasks are stopped. */
const FULL = 0.25;
/** The size of a /tmp in memory. A task that has grown no more is not the cause of a low disk. */
export const GROWN_BYTES_MAX = 64 * 1024 * 1024;

export const isScarce = ({ freeBytes, minFreeBytes }: HostReading): boolean =>
  freeBytes < SCARCE * minFreeBytes;

export const isLow = ({ freeBytes, minFreeBytes }: HostReading): boolean =>
  freeBytes < minFreeBytes;

export const isAlmostFull = ({ freeBytes, minFreeBytes }: HostReading): boolean =>
  freeBytes < FULL * minFreeBytes;

export const endangersCache = ({ freeBytes, minFreeBytes }: HostReading): boolean =>
  freeBytes < CACHE_FLOOR * minFreeBytes;

/** The next step of a task host, the least valuable bytes first (ADR-0104). One at a time. */
export function planHost(reading: HostReading, { hasUnpackCache, tasks }: HostItems): HostStep {
  const stop = chooseTask(reading, tasks);
  if (hasUnpackCache && (isLow(reading) || stop.kind !== "none")) return { kind: "clear-cache" };
  return stop;
}

function chooseTask(reading: HostReading, tasks: readonly TaskSpace[]): HostStep {
  const grown = isLow(reading) ? largest(tasks, ({ grownBytes }) => grownBytes) : undefined;
  if (grown !== undefined) {
    const cause = grown.grownCacheBytes > GROWN_BYTES_MAX ? "cache" : "grown";
    return { kind: "stop-task", id: grown.id, cause };
  }
  const caching = endangersCache(reading)
    ? largest(tasks, (task) => task.grownCacheBytes)
    : undefined;
  if (caching !== undefined) return { kind: "stop-task", id: caching.id, cause: "cache" };
  const opaque = isAlmostFull(reading) ? tasks.findLast(({ isOpaque }) => isOpaque) : undefined;
  return opaque ? { kind: "stop-task", id: opaque.id, cause: "opaque" } : { kind: "none" };
}

const largest = (
  tasks: readonly TaskSpace[],
  bytesOf: (task: TaskSpace) => number,
): TaskSpace | undefined =>
  tasks
    .filter((task) => bytesOf(task) > GROWN_BYTES_MAX)
    .sort((a, b) => bytesOf(b) - bytesOf(a))[0];
