import { expect, spyOn, test } from "bun:test";
import { availableParallelism, tmpdir } from "node:os";
import * as files from "../storage/small-files/try-read-file.ts";
import { localUsageReader } from "./local-usage.ts";

const HOST = { readUsage: async () => [] };

/** The share of the CPUs at each of these times. `/proc/stat` has these busy and idle ticks in turn. */
async function sharesAt(times: readonly number[], ticks: readonly (string | null)[]) {
  const lines = ticks.map((one) => one && `cpu ${one.replace(" ", " 0 0 ")}\ncpu0 1\n`);
  using _reading = spyOn(files, "tryReadFile").mockImplementation((path) =>
    path === "/proc/stat" ? (lines.shift() ?? null) : null,
  );
  using _sleeping = spyOn(Bun, "sleep").mockResolvedValue(undefined);
  using now = spyOn(performance, "now");
  const read = localUsageReader(HOST);
  const shares = [];
  for (const millis of times) {
    now.mockReturnValue(millis);
    const { cpuUsedMillis } = await read();
    shares.push(cpuUsedMillis && cpuUsedMillis / availableParallelism() / 1_000);
  }
  return shares;
}

test.each([
  ["is the average since a recent reading", [0, 30_000], ["0 0", "1 3", "4 4"], [0.25, 0.75]],
  ["ignores an old reading", [0, 30_001], ["0 0", "1 3", "4 4", "5 5"], [0.25, 0.5]],
  ["is unknown if no tick has passed", [0], ["1 1", "1 1"], [undefined]],
  ["is unknown without the first reading", [0], [null, "1 1"], [undefined]],
  ["is unknown without the second reading", [0], ["1 1", null], [undefined]],
])("the use of the CPUs %s", async (_, times, ticks, shares) => {
  expect(await sharesAt(times, ticks)).toEqual([...shares]);
});

test("only a node has a disk and a limit for its store", async () => {
  using _ = spyOn(Bun, "sleep").mockResolvedValue(undefined);
  const node = { directory: tmpdir(), storeLimitBytes: () => 7 };

  const [ofNode, alone] = [await localUsageReader(HOST, node)(), await localUsageReader(HOST)()];

  expect(ofNode).toMatchObject({ diskFreeBytes: expect.any(Number), storeLimitBytes: 7 });
  expect(alone).toMatchObject({ diskFreeBytes: undefined, storeLimitBytes: undefined });
});
