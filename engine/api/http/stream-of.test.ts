import { expect, test } from "bun:test";
import { streamOf } from "./stream-of.ts";

test("a body is produced no further ahead of its reader than its buffer allows", async () => {
  const { promise: isFull, resolve } = Promise.withResolvers<void>();
  let made = 0;
  const chunks = async function* (): AsyncGenerator<string> {
    for (;;) {
      made += 1;
      if (made === 10) setImmediate(resolve);
      yield "0123456789";
    }
  };

  const lazy = streamOf(chunks());
  const unread = made;
  const eager = streamOf(chunks(), 100);
  await isFull;

  expect([unread, made]).toEqual([0, 10]);
  await Promise.all([lazy.cancel(), eager.cancel()]);
});
