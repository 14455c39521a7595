import { expect, test } from "bun:test";
import { afterAwakeMillis } from "./after-millis.ts";

test("the time for which the process is stopped does not count toward an awake timeout", async () => {
  const { promise: firedAt, resolve } = Promise.withResolvers<number>();
  afterAwakeMillis(100, () => resolve(performance.now()));

  Bun.sleepSync(2_150);
  const wokeAt = performance.now();

  expect((await firedAt) - wokeAt).toBeGreaterThan(90);
});
