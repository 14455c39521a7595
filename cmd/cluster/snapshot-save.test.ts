import { expect, test } from "bun:test";
import type { World } from "../cli/world.ts";
import { snapshotSave } from "./snapshot-save.ts";

test("--force replaces only regular files, never a device", async () => {
  const flags = { force: true };
  const args = { ...flags, positionals: ["/dev/null"], jobCommand: [] };

  const saving = snapshotSave.start(args, {
    env: { NL_DATA_DIR: "/none" },
  } as unknown as World);

  await expect(saving).rejects.toThrow("/dev/null is not a file");
});
