/**
 * Runtime settings for processes that run most of their code briefly, and share the cores with others.
 * The defaults suit a server that has idle cores and returns memory. These trade memory for CPU time.
 */
export const BRIEF_RUN_SETTINGS = {
  // Most optimized code would never run again.
  BUN_JSC_useFTLJIT: "0",
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "2500",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "2500",
  // Every core is busy, so threads that compile, collect or prepare memory only add switches.
  BUN_JSC_useConcurrentJIT: "0",
  BUN_JSC_useConcurrentGC: "0",
  BUN_JSC_numberOfGCMarkers: "1",
  BUN_JSC_useWarmUpMarkedBlocks: "0",
  // A later test file needs the same code and pages again.
  BUN_JSC_forceCodeBlockLiveness: "1",
  BUN_JSC_largeHeapSize: String(128 * 1024 * 1024),
  BUN_GC_TIMER_DISABLE: "1",
  MIMALLOC_PURGE_DELAY: "30000",
  MIMALLOC_PURGE_HOLES: "0",
  MIMALLOC_ALLOW_THP: "2",
} as const;
