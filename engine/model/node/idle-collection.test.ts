import { expect, test } from "bun:test";
import { nodeEnvironment } from "./runtime-environment.ts";

/** Leaves garbage that only a full collection frees, and exits when the runtime has freed it. */
const BURST = `
  let burst = Array.from({ length: 200_000 }, (_, index) => ({ index }));
  const registry = new FinalizationRegistry(() => process.exit(0));
  registry.register(burst, null);
  Bun.gc(true);
  setTimeout(() => (burst = null), 0);
  setInterval(() => registry, 100);`;

test("a quiet process with a node's settings frees the garbage of a burst", async () => {
  const sooner = { BUN_GC_TIMER_INTERVAL: "100", BUN_IDLE_GC_SECONDS: "1" };

  const child = Bun.spawn([process.execPath, "-e", BURST], {
    env: nodeEnvironment(sooner),
    timeout: 20_000,
  });

  expect(await child.exited).toBe(0);
});
