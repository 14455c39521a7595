import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "../cli/world.ts";
import { clusterText } from "../data-root/cluster-file.ts";
import { configShow } from "./config-show.ts";

let root: string;
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "nl-config-"));
  const settings = { NL_SLOTS: "3", NL_PLACEMENT: "binpack" };
  const nodes = [{ id: "n1", rpcPort: 7171, httpPort: 7181 }];
  const allow = ["gpus", "root-user"];
  const cluster = { format: 1, name: "dev", clusterId: "dev-1", nodes, allow, settings } as const;
  await writeFile(join(root, "cluster.json"), clusterText(cluster));
});
afterAll(() => rm(root, { recursive: true }));

/** Returns the displayed value and origin of these settings. */
async function showConfig(env: World["env"], flags: Readonly<Record<string, string>> = {}) {
  const printed: string[] = [];
  const world = {
    out: (text: string) => printed.push(text),
    env: { NL_DATA_DIR: root, ...env },
    columns: 80,
  } as unknown as World;
  const all = { origin: true, ...flags };
  await configShow.start({ ...all, positionals: [], jobCommand: [] }, world);
  return printed
    .join("")
    .split("\n")
    .map((line) => line.replace(/ +/g, " "));
}

test("prints the settings saved by nl up, and the environment overrides them", async () => {
  const lines = await showConfig({ NL_PLACEMENT: "spread" });

  expect(lines).toContain("slots 3 NL_SLOTS, kept by nl up");
  expect(lines).toContain("allow gpus,root-user NL_ALLOW, kept by nl up");
  expect(lines).toContain("placement spread NL_PLACEMENT");
  // A node with its own directory does not belong to `nl up`.
  expect(await showConfig({}, { dir: "/var/lib/nl/n1" })).toContain(
    "placement least-loaded default",
  );
});
