import { expect, test } from "bun:test";
import type { Job, JobUsage } from "../../../engine/client/client.ts";
import { jobDetail } from "../../../engine/records/job-record.ts";
import { sampleJob } from "../../../engine/ui/view/testing/sample-model.ts";
import { Attempt } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobUsage as UsageMessage } from "../../../proto/gen/nl/v1/usage.ts";
import { usageColumns } from "./usage-columns.ts";

const MIB = 1024 ** 2;
const FINISHED = { state: "completed", startedAt: 1_000, finishedAt: 5_000 };

const cells = (change: Partial<Job>, live?: JobUsage): string[] =>
  usageColumns(() => live).map(({ value }) => value(sampleJob("a", change)));

test("a finished job shows its average CPU and peak memory next to the reservation", () => {
  const used = { cpuTimeMillis: 1_000, peakMemoryBytes: 200 * MIB };

  expect(cells({ ...FINISHED, used })).toEqual([
    "0.25 / 0.50",
    "200 MiB / 256 MiB",
    "1.0s",
    "unknown",
  ]);
});

test("a running job shows its current use", () => {
  const live = UsageMessage.create({ cpuUsedMillis: 0, memoryUsedBytes: 100 * MIB });

  const [cpu, memory] = cells({ state: "running", startedAt: 1 }, live);

  expect([cpu, memory]).toEqual(["0.00 / 0.50", "100 MiB / 256 MiB"]);
});

test("what was not measured is unknown in a table and null in JSON", () => {
  const [attempt] = jobDetail(sampleJob("a", { attempts: [Attempt.create()] })).attempts;

  expect(cells(FINISHED)).toEqual(["unknown / 0.50", "unknown / 256 MiB", "unknown", "unknown"]);
  expect(attempt).toMatchObject({
    peakMemoryBytes: null,
    cpuTimeMillis: null,
    throttledMillis: null,
  });
});

test("a job that has not started shows only its reservation", () => {
  expect(cells({ state: "pending", startedAt: 0 })).toEqual(["- / 0.50", "- / 256 MiB", "-", "-"]);
});
