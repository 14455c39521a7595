import { expect, test } from "bun:test";
import { Registry } from "prom-client";
import { type Figures, nodeGauges } from "./gauges.ts";
import { JobMeters } from "./job-meters.ts";

test("a latency returns to 0 when its window is empty", async () => {
  const registry = new Registry();
  const write = { count: 1, p50Millis: 2_000, p99Millis: 2_000 };
  nodeGauges(registry, () => ({ latencies: { log_write: write } }) as unknown as Figures);
  const read = () => registry.getSingleMetricAsString("nl_latency_seconds");

  const busy = await read();
  write.count = 0;

  expect(busy).toContain('quantile="0.99"} 2');
  expect(await read()).toContain('quantile="0.99"} 0');
});

test("failures are counted from 0, so that an alert sees the first burst", async () => {
  const registry = new Registry();

  new JobMeters(registry);

  expect(await registry.metrics()).toContain('nl_jobs_finished_total{state="failed"} 0');
});
