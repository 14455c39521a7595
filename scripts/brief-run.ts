/**
 * Runtime settings for processes that run most of their code briefly, and share the cores with others.
 *
 * The runtime's defaults suit a server with idle cores: it optimizes early, and compiles and collects
 * garbage on threads of their own. Here every core is busy, so those threads only add switches, and
 * most optimized code would never run again.
 */
export const BRIEF_RUN_SETTINGS = {
  BUN_JSC_useFTLJIT: "0",
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "10000",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "10000",
  BUN_JSC_thresholdForOptimizeSoon: "10000",
  BUN_JSC_useConcurrentJIT: "0",
  BUN_JSC_useConcurrentGC: "0",
  BUN_JSC_numberOfGCMarkers: "1",
  BUN_JSC_useWarmUpMarkedBlocks: "0",
  BUN_JSC_largeHeapSize: String(64 * 1024 * 1024),
  BUN_GC_TIMER_DISABLE: "1",
  // Freed pages are soon needed again.
  MIMALLOC_PURGE_DELAY: "10000",
} as const;
