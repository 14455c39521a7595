import { runsTier } from "../../support/tier.ts";

/**
 * Most processes of a test exit before compiled code has paid off. Compiling later saves a fifth of
 * their CPU time. Every core is busy, so threads that compile or prepare memory gain nothing.
 * Benchmarks and the release tier run nl with the settings that users have.
 */
export const BRIEF_RUNTIME: Readonly<Record<string, string>> =
  process.env["NODE_ENV"] === "test" && !runsTier("release")
    ? {
        BUN_JSC_thresholdForJITAfterWarmUp: "3000",
        BUN_JSC_thresholdForOptimizeAfterWarmUp: "20000",
        BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "20000",
        BUN_JSC_useFTLJIT: "0",
        BUN_JSC_useConcurrentJIT: "0",
        BUN_JSC_useWarmUpMarkedBlocks: "0",
      }
    : {};
