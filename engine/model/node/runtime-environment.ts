/**
 * Runtime settings for mostly idle processes. By default the runtime collects garbage every second
 * and scans for pages to release ten times a second, which is a fifth of an idle node's CPU time.
 *
 * The timer must stay on, because it returns the memory of a burst: once the process is quiet, it
 * runs three full collections, and drops unused compiled code before the last. The pauses between
 * them (`BUN_IDLE_GC_SECONDS`) add up to ten minutes by default. These collections are concurrent,
 * whereas `Bun.gc(true)` blocks for as long as it takes to mark every job.
 *
 * Code that still runs now and then stays compiled, also after `Bun.gc(true)`. `Bun.shrink()` would
 * drop it, but is deprecated.
 *
 * Huge pages stay off, as by default: the kernel refills the gaps in them, and so undoes each release.
 */
const IDLE_SETTINGS = {
  BUN_GC_TIMER_INTERVAL: "10000",
  BUN_IDLE_GC_SECONDS: "10,30,30",
  MIMALLOC_PURGE_DELAY: "2000",
  MIMALLOC_PURGE_HOLES_MIN_INTERVAL: "5000",
} as const;

const MEGABYTE = 1024 * 1024;

/**
 * Settings that trade memory under load for speed.
 *
 * Each garbage collection and its sweep block the event loop for several milliseconds. By default
 * a timer collects whenever that takes less than a tenth of the time, which under load is twice a
 * second at almost any heap size.
 */
const SPEED_SETTINGS = {
  BUN_JSC_largeHeapSize: String(48 * MEGABYTE),
  BUN_JSC_collectionTimerMaxPercentCPU: "0.004",
} as const;

/** The runtime's defaults for the same settings. */
const SIZE_SETTINGS: Record<keyof typeof SPEED_SETTINGS, string> = {
  BUN_JSC_largeHeapSize: String(8 * MEGABYTE),
  BUN_JSC_collectionTimerMaxPercentCPU: "0.1",
};

/**
 * Most of a node's code runs a few times per job, too rarely to repay the runtime's most expensive
 * compiler. The cheaper optimizing compiler pays off even there, so its threshold stays.
 */
const COMPILER_SETTINGS = { BUN_JSC_thresholdForFTLOptimizeAfterWarmUp: "1000000" } as const;

/** On a mostly idle personal worker, the optimizing compilers would take a third of the CPU time. */
const PERSONAL_SETTINGS = { BUN_JSC_useDFGJIT: "0" } as const;

type Environment = Readonly<Record<string, string | undefined>>;

/** The environment of a node process. The user's values win, except for runtime options. */
export function nodeEnvironment(own: Environment): Record<string, string | undefined> {
  const { BUN_OPTIONS: _, ...rest } = own;
  return { ...IDLE_SETTINGS, ...SPEED_SETTINGS, ...COMPILER_SETTINGS, ...rest };
}

/** The same for the task host, which favours low memory use over speed. */
export function taskHostEnvironment(own: Environment): Record<string, string | undefined> {
  return { ...nodeEnvironment(own), ...SIZE_SETTINGS };
}

/** Whether this environment already has the runtime settings of a node. */
export const isNodeEnvironment = (own: Environment): boolean =>
  Object.keys({ ...IDLE_SETTINGS, ...SPEED_SETTINGS }).every((name) => own[name] !== undefined);

/** The environment with which an agent has to restart, or null if it already has its settings. */
export function missingEnvironment(
  own: Environment,
  node: { readonly isPersonal: boolean },
): Environment | null {
  const further = node.isPersonal ? PERSONAL_SETTINGS : {};
  const isSet = isNodeEnvironment(own) && Object.keys(further).every((name) => name in own);
  return isSet ? null : { ...further, ...nodeEnvironment(own) };
}
