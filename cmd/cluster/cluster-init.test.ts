import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "../cli/world.ts";
import { clusterInit } from "./cluster-init.ts";

test("init prints environment variables that select the new cluster", async () => {
  const tempDirectory = mkdtempSync(join(tmpdir(), "nl-cluster-init-"));
  const directory = join(tempDirectory, "nl");
  const flags = { dir: directory, listen: "127.0.0.1:7171" };
  let output = "";
  const err = (text: string) => {
    output += text;
  };
  const world = { err, out: () => {}, env: {} } as unknown as World;

  const code = await clusterInit.start({ ...flags, positionals: [], jobCommand: [] }, world);
  rmSync(tempDirectory, { recursive: true });

  expect(code).toBe(0);
  expect(output).toContain(`export NL_ADDR=127.0.0.1:7171 NL_DATA_DIR=${directory}; nl status\n`);
  expect(output).toContain("add servers  nl cluster join\n");
});
