import { expect } from "bun:test";
import { writeBootTools } from "../harness/boot-tools.ts";
import type { Runner } from "./runner.ts";

const LINE = "0 3 29 2 * echo nightly\n";

export async function adoptCrontab(r: Runner): Promise<void> {
  const tools = r.lab.path("crontab-tools");
  writeBootTools(tools, r.lab.path("crontab"));
  const options = { env: { PATH: `${tools}:${r.cluster.env["PATH"]}` } };
  const crontab = () => Bun.file(r.lab.path("crontab"));
  await crontab().write(LINE);
  await r.nl("crontab adopt -y", "nl runs 1 line", options);
  await crontab().write((await crontab().text()).replace("echo nightly", "echo edited"));
  await r.nl("crontab check echo", /^$/, options);
  await r.nl("crontab sync", "match your crontab", options);
  await r.nl("schedule run echo --follow", "| edited");
  await r.nl("crontab release -y", "removed 1 schedule", options);
  expect(await crontab().text()).toMatch(/^0 3 29 2 \* echo edited\n@reboot [^\n]*\n$/);
}
