import { expect, test } from "bun:test";
import { join } from "node:path";
import { LEADER_DEFAULTS } from "../../engine/leader/settings.ts";
import {
  COPY_LIMIT_BYTES,
  defaultSizeLimit,
  LARGE_BYTES,
} from "../../engine/model/blobs/store-limits.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { defaultNodeConfig } from "../../engine/model/node/default-node-config.ts";
import { USER_LIMITS } from "../../engine/model/users/user-limits.ts";

const SECOND = 1_000;
const { suspectMillis, leaseMillis, leaseKillMillis, lostMillis } = defaultNodeConfig({
  cores: 1,
  profile: "development",
});

test.each([
  ["guarantees.md", /(\d+) s \| The node gets no new jobs/, suspectMillis / SECOND],
  ["guarantees.md", /(\d+) to \d+ s \| The node stops its tasks/, leaseMillis / SECOND],
  ["guarantees.md", /(\d+) s \| The node stops its tasks/, leaseKillMillis / SECOND],
  ["guarantees.md", /(\d+) s \| Its jobs start again/, lostMillis / SECOND],
  ["retention.md", /a maximum of ([\d,]+) jobs/, LEADER_DEFAULTS.finishedMax],
  ["retention.md", /output and artifacts, up to (\d+) MiB/, COPY_LIMIT_BYTES / 2 ** 20],
  ["large-files.md", /can have (\d+) GiB/, defaultSizeLimit(null) / 2 ** 30],
  ["large-files.md", /Data over (\d+) MiB/, LARGE_BYTES / 2 ** 20],
  ["arrays.md", /up to ([\d,]+) elements/, ARRAY_COUNT_MAX],
  ["quotas.md", /Secrets \| (\d+)/, USER_LIMITS.secrets],
  ["quotas.md", /Schedules \| (\d+)/, USER_LIMITS.schedules],
  ["quotas.md", /Templates \| (\d+)/, USER_LIMITS.templates],
  ["quotas.md", /certificates \| ([\d,]+)/, USER_LIMITS.credentials],
])("%s has the number that the code uses: %p", async (page, words, holds) => {
  const text = await Bun.file(join(import.meta.dir, page)).text();

  const [, documented = ""] = words.exec(text.replace(/\s+/g, " ")) ?? [];

  expect(Number(documented.replaceAll(",", ""))).toBe(holds);
});
