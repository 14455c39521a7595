import { expect, test } from "bun:test";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { World } from "../cli/world.ts";
import { configValidate } from "./config-validate.ts";

test("a file may use variables, but settings in the environment are not validated", async () => {
  const directory = await mkdtemp(join(tmpdir(), "nl-validate-"));
  const file = join(directory, "node.yaml");
  await writeFile(file, "slots: ${CORES}\n");
  const printed: string[] = [];
  const env = { CORES: "3", NL_SLOTS: "none", NL_MIN_FREE: "none" };
  const world = { env, err: (text: string) => void printed.push(text) } as unknown as World;
  const typed = { positionals: [file], jobCommand: [] };

  try {
    expect(await configValidate.start(typed, world)).toBe(0);
    expect(printed).toEqual([`${file}: 1 setting, no errors\n`]);
  } finally {
    await rm(directory, { recursive: true });
  }
});
