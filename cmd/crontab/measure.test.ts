import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { writeBootTools } from "../../tests/cluster/harness/boot-tools.ts";
import type { World } from "../cli/world.ts";
import { measureCron } from "./measure.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-measure-"));
afterAll(() => rmSync(directory, { recursive: true }));

const RECORDING_CRONTAB = `#!/bin/sh
"$HOME/tools/crontab" "$@"
[ "$1" = -l ] || stat -c %Y "$HOME/table" >>"$HOME/seconds"`;

test("each write of the crontab has a second of its own, so that Debian's cron sees it", async () => {
  writeBootTools(join(directory, "tools"), join(directory, "table"));
  writeFileSync(join(directory, "crontab"), RECORDING_CRONTAB, { mode: 0o755 });
  const env = { HOME: directory, PATH: `${directory}:/usr/bin:/bin` };
  const world = { env, now: Date.now, interrupted: new AbortController().signal };
  Bun.spawnSync(["crontab", "-"], { env, stdin: Buffer.from("0 3 * * * true\n") });

  await measureCron({ client: {} as Client, directory, world: world as unknown as World });

  const seconds = (await Bun.file(join(directory, "seconds")).text()).trim().split("\n");
  expect(seconds).toHaveLength(3);
  expect(seconds).toEqual([...new Set(seconds)]);
});

test("systemd-cron is rejected, although it reads backslashes as cronie does", async () => {
  const tools = join(directory, "systemd");
  writeBootTools(tools, join(directory, "units"));
  const script = await Bun.file(join(tools, "crontab")).text();
  writeFileSync(
    join(tools, "crontab"),
    script.replace("env -i", "$& TRIGGER_UNIT=cron-ann-0.timer"),
  );
  const env = { HOME: directory, PATH: `${tools}:/usr/bin:/bin` };
  const world = { env, now: Date.now, interrupted: new AbortController().signal };

  const measured = measureCron({
    client: {} as Client,
    directory,
    world: world as unknown as World,
  });

  await expect(measured).rejects.toThrow("this cron is systemd-cron");
});
