import { expect, test } from "bun:test";
import { LedCluster } from "./testing/led-cluster.ts";

test("the duties of an idle leader poll together, twice a second", () => {
  const cluster = new LedCluster(3);
  for (const nodeId of ["n1", "n2", "n3"]) cluster.register(nodeId);
  cluster.world.advance(2_000);
  cluster.wakeUps.clear();

  cluster.world.advance(2_000);

  expect(cluster.wakeUps.size).toBe(4);
});
