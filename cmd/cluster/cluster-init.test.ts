import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { clusterInit } from "./cluster-init.ts";

test("init prints environment variables that select the new cluster", async () => {
  const folder = mkdtempSync(join(tmpdir(), "nl-cluster-init-"));
  const directory = join(folder, "nl");
  const flags = new Map([
    ["dir", directory],
    ["listen", "127.0.0.1:7171"],
  ]);
  let talk = "";
  const err = (text: string) => {
    talk += text;
  };
  const world = { err, out: () => {}, env: {} } as unknown as World;

  const code = await clusterInit.start(
    new Invocation({ flags, positionals: [], command: [] }),
    world,
  );
  rmSync(folder, { recursive: true });

  expect(code).toBe(0);
  expect(talk).toContain(`export NL_ADDR=127.0.0.1:7171 NL_DATA_DIR=${directory}; nl status\n`);
  expect(talk).toContain("add servers  nl cluster join\n");
});
