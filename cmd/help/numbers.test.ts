import { expect, test } from "bun:test";
import { join } from "node:path";
import { defaultNodeConfig } from "../../engine/config/node-config.ts";
import { LEADER_DEFAULTS } from "../../engine/leader/settings.ts";
import { COPY_BYTES_MAX } from "../../engine/platform/copy-store.ts";
import { COPIES_BYTES_MAX } from "../../engine/storage/copy-files.ts";
import { OUTPUTS_BYTES_MAX } from "../../engine/task-host/output-room.ts";

const SECOND = 1_000;
const { suspectMillis, leaseMillis, leaseKillMillis, lostMillis } = defaultNodeConfig({
  ...{ cores: 1, profile: "development" },
});

test.each([
  ["guarantees.md", /no new work after (\d+) s;/, suspectMillis / SECOND],
  ["guarantees.md", /its tasks end there after (\d+) to/, leaseMillis / SECOND],
  ["guarantees.md", /its tasks end there after \d+ to (\d+) s;/, leaseKillMillis / SECOND],
  ["guarantees.md", /after (\d+) s they run elsewhere/, lostMillis / SECOND],
  ["files.md", /the newest ([\d,]+) of them/, LEADER_DEFAULTS.finishedMax],
  ["files.md", /Above (\d+) GiB on a/, (OUTPUTS_BYTES_MAX + COPIES_BYTES_MAX) / 2 ** 30],
  ["files.md", /copies it with its files, up to (\d+) MiB/, COPY_BYTES_MAX / 2 ** 20],
])("%s says the number that holds: %p", async (page, words, holds) => {
  const text = await Bun.file(join(import.meta.dir, page)).text();

  const [, said = ""] = words.exec(text.replace(/\s+/g, " ")) ?? [];

  expect(Number(said.replaceAll(",", ""))).toBe(holds);
});
