import { expect, test } from "bun:test";
import { Invocation } from "../cli/invocation.ts";
import type { World } from "../cli/world.ts";
import { snapshotSave } from "./snapshot-save.ts";

test("--force replaces only regular files, never a device", async () => {
  const flags = new Map([["force", true]]);
  const invocation = new Invocation({ flags, positionals: ["/dev/null"], command: [] });

  const saving = snapshotSave.start(invocation, {
    env: { NL_DATA_DIR: "/none" },
  } as unknown as World);

  await expect(saving).rejects.toThrow("/dev/null is not a file");
});
