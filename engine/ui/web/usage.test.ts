import { expect, test } from "bun:test";
import type { Job } from "../../client/client.ts";
import type { LiveUsageRecord } from "../../records/live-usage-record.ts";
import { usageTexts } from "./usage.ts";

const MIB = 1024 * 1024;

const job = (fields: Partial<Job>): Job =>
  ({
    id: "a",
    state: "completed",
    spec: { cpuMillis: 500, memoryBytes: 256 * MIB },
    startedAt: 1_000,
    finishedAt: 5_000,
    attempts: [],
    ...fields,
  }) as Job;

test("a running job shows its current usage, and a finished one its average and peak", () => {
  const live = { jobs: [{ jobId: "a", cpuUsedMillis: 420, memoryUsedBytes: 100 * MIB }] };
  const usage = live as LiveUsageRecord;
  const used = { cpuTimeMillis: 1_000, peakMemoryBytes: 200 * MIB };

  expect(usageTexts(job({ state: "running", finishedAt: 0, used }), usage)).toEqual({
    cpu: "0.42 / 0.5",
    memory: "100 MiB / 256 MiB",
  });
  expect(usageTexts(job({ used }), usage)).toEqual({
    cpu: "0.25 / 0.5",
    memory: "200 MiB / 256 MiB",
  });
});

test("what was not measured is unknown, not 0", () => {
  expect(usageTexts(job({ used: { peakMemoryBytes: 0 } }), null)).toEqual({
    cpu: "– / 0.5",
    memory: "– / 256 MiB",
  });
});

test("a finished job shows the reservation that memory_max raised, as nl top does", () => {
  const attempts = [{ memoryBytes: 512 * MIB }] as Job["attempts"];

  const { memory } = usageTexts(job({ attempts, used: { peakMemoryBytes: 300 * MIB } }), null);

  expect(memory).toBe("300 MiB / 512 MiB");
});
