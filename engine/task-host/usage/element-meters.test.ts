import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { specWith } from "../../state/testing/test-cluster.ts";
import { ElementMeters } from "./element-meters.ts";

test("an element's CPU and throttled time exclude those of earlier elements", () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-meters-"));
  const count = (used: number, throttled: number): void =>
    writeFileSync(join(directory, "cpu.stat"), `usage_usec ${used}\nthrottled_usec ${throttled}\n`);
  const meters = new ElementMeters({ paths: { kind: "v2", directory }, isComplete: true });
  const measure = (used: number, throttled: number) => {
    meters.reset();
    const meter = meters.start(specWith(), () => null);
    count(used, throttled);
    return meter.finish(null);
  };
  count(1_000, 0);

  const uses = [measure(51_000, 400_000), measure(53_000, 400_000)];

  rmSync(directory, { recursive: true });
  expect(uses).toMatchObject([
    { cpuTimeMillis: 50, throttledMillis: 400 },
    { cpuTimeMillis: 2, throttledMillis: 0 },
  ]);
});
