import type { Latency } from "../../../proto/gen/nl/v1/cluster.ts";
import type { LatencySummary } from "../../lib/time/latency-window.ts";

export const latencyMessage = (summary: LatencySummary): Latency => ({
  count: summary.count,
  p50Micros: Math.round(summary.p50Millis * 1_000),
  p99Micros: Math.round(summary.p99Millis * 1_000),
  maxMicros: Math.round(summary.maxMillis * 1_000),
});
