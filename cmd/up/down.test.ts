import { expect, test } from "bun:test";
import type { World } from "../cli/world.ts";
import { down } from "./down.ts";

test("interrupting the shutdown does not promise that the jobs stop", async () => {
  const env = { NL_DATA_DIR: `/none/${crypto.randomUUID()}` };
  const world = { env, err: () => {}, interrupted: AbortSignal.abort() } as unknown as World;
  const args = { positionals: [], jobCommand: [] };

  await expect(down.start(args, world)).rejects.toThrow("jobs may still be running");
});
