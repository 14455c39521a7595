/**
 * How the runtime is to behave in processes that are idle most of their lives. Left alone it
 * collects garbage every second and looks for pages to give back ten times a second, which is a
 * fifth of what an idle node uses. Garbage is still collected whenever the heap has grown by its usual share.
 */
const IDLE_SETTINGS = {
  BUN_GC_TIMER_DISABLE: "1",
  MIMALLOC_PURGE_DELAY: "2000",
  MIMALLOC_PURGE_HOLES_MIN_INTERVAL: "5000",
} as const;

const MEGABYTE = 1024 * 1024;

/**
 * What a node takes memory for. Large pages: one that sleeps between two small commits finds its
 * memory again with fewer lookups, which made one client's commit a tenth faster, for 10 to 25 MB.
 * Garbage that may gather: each collection holds the loop for some milliseconds, and sweeping up
 * after it for some more. Left alone a timer collects as soon as that takes less than a tenth of the
 * time, which under load is twice a second and hardly depends on the size of the heap. With 0.4 % an
 * idle node still collects often enough to stay small.
 */
const SPEED_SETTINGS = {
  MIMALLOC_ALLOW_THP: "1",
  BUN_JSC_largeHeapSize: String(128 * MEGABYTE),
  BUN_JSC_collectionTimerMaxPercentCPU: "0.004",
} as const;

/** The same as they are by themselves. */
const SIZE_SETTINGS: Record<keyof typeof SPEED_SETTINGS, string> = {
  MIMALLOC_ALLOW_THP: "0",
  BUN_JSC_largeHeapSize: String(8 * MEGABYTE),
  BUN_JSC_collectionTimerMaxPercentCPU: "0.1",
};

type Environment = Readonly<Record<string, string | undefined>>;

/** The environment of a node's process: what the user set counts, but no options for our runtime. */
export function nodeEnvironment(own: Environment): Record<string, string | undefined> {
  const { BUN_OPTIONS: _, ...rest } = own;
  return { ...IDLE_SETTINGS, ...SPEED_SETTINGS, ...rest };
}

/** The same for the task host, which is to be small before it is fast. */
export function taskHostEnvironment(own: Environment): Record<string, string | undefined> {
  return { ...nodeEnvironment(own), ...SIZE_SETTINGS };
}

/** The runtime of a process with this environment behaves as a node's is to. */
export const isNodeEnvironment = (own: Environment): boolean =>
  Object.keys({ ...IDLE_SETTINGS, ...SPEED_SETTINGS }).every((name) => own[name] !== undefined);
