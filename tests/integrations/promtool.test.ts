import { expect, test } from "bun:test";
import { join } from "node:path";
import { Registry } from "prom-client";
import { type Figures, nodeGauges } from "../../engine/telemetry/gauges.ts";
import { isMissing } from "../support/requirements.ts";

const cwd = join(import.meta.dir, "../../scripts/monitoring");

test.skipIf(isMissing("prometheus"))(
  "the alert rules fire for their outages, and only then",
  () => {
    const command = ["promtool", "test", "rules", "alerts.test.yml"];

    const { stdout, stderr } = Bun.spawnSync(command, { cwd });

    expect(`${stdout}${stderr}`).toContain("SUCCESS");
  },
);

test.skipIf(isMissing("prometheus"))("the latency metric passes the linter", async () => {
  const registry = new Registry();
  const latencies = { apply: { count: 1, p50Millis: 1, p99Millis: 2 } };
  nodeGauges(registry, () => ({ latencies }) as unknown as Figures);
  const text = await registry.getSingleMetricAsString("nl_latency_seconds");

  const check = Bun.spawnSync(["promtool", "check", "metrics"], {
    stdin: Buffer.from(`${text}\n`),
  });

  expect(text).toContain('nl_latency_seconds{of="apply",quantile="0.99"} 0.002');
  expect(`${check.stdout}${check.stderr}`).toBe("");
});

test("every alert rule has an outage in the rule tests", async () => {
  const rules = await Bun.file(join(cwd, "alerts.yml")).text();
  const tests = await Bun.file(join(cwd, "alerts.test.yml")).text();

  const names = [...rules.matchAll(/- alert: (\w+)/g)].map(([, name]) => `"${name}"`);

  expect(names.length).toBeGreaterThan(10);
  expect(names.filter((name) => !tests.includes(name))).toEqual([]);
});
