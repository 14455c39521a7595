import { expect, test } from "bun:test";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../../engine/lib/result.ts";
import type { World } from "../../cli/world.ts";
import { nodeSettings } from "./node-settings.ts";
import { runningSettings } from "./running-settings.ts";

test("reload applies live settings, lists the others, and rejects a bad file", async () => {
  const directory = await mkdtemp(join(tmpdir(), "nl-reload-"));
  const file = join(directory, "node.yaml");
  const typed = { config: file, "keep-jobs": "3h" };
  const world = { env: {}, err: () => {} } as unknown as World;
  await writeFile(file, "slots: 4\ndriver: plain\n");
  const { config, reload } = runningSettings(typed, world, await nodeSettings(typed, world));
  const reloadResult = (changed: string[], waiting: string[]) => ok({ changed, waiting });

  await writeFile(file, "slots: 6\ncall-rate: 5\nkeep-jobs: 1h\nlog-level: debug\n");
  expect(await reload()).toEqual(reloadResult(["slots", "call-rate", "log-level"], ["driver"]));
  const after = { slots: 6, callsPerSecond: 5, keepJobsMillis: 10_800_000, logLevel: "debug" };
  expect(config).toMatchObject({ ...after, drivers: { choice: "plain" } });
  expect(await reload()).toEqual(reloadResult([], ["driver"]));

  await writeFile(file, "slots: 8\ncall-rate: many\nlog-level: loud\n");
  const rejected = await reload();
  expect(rejected).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
  expect(JSON.stringify(rejected)).toMatch(/line 2.*many.*line 3.*loud/);
  expect(config).toMatchObject(after);

  // The profile has other defaults, but unset settings keep their values until a restart.
  await writeFile(file, "profile: production\n");
  expect(await reload()).toMatchObject(
    reloadResult(["slots", "call-rate", "log-level"], ["profile", "driver"]),
  );
  expect(config).toMatchObject({ profile: "development", minFreeBytes: 512 * 2 ** 20 });
  await rm(directory, { recursive: true });
});
