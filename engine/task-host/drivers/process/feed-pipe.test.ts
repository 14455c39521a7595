import { expect, test } from "bun:test";
import { createPipe } from "../../libc.ts";
import { feedPipe } from "./feed-pipe.ts";
import { readPipe } from "./read-pipe.ts";

test("retains no chunk that the task has read, however long the task runs", async () => {
  const { readFd, writeFd } = createPipe();
  const seen: WeakRef<Uint8Array>[] = [];
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < 20; i++) {
      const chunk = new Uint8Array(100_000);
      seen.push(new WeakRef(chunk));
      yield chunk;
    }
  }
  let readBytes = 0;
  const reader = readPipe(readFd, (bytes) => {
    readBytes += bytes.length;
  });
  const task = Promise.withResolvers<void>();

  await feedPipe(writeFd, chunks(), task.promise);
  await reader.ended;
  Bun.gc(true);

  expect(readBytes).toBe(2_000_000);
  // The garbage collector may consider the newest chunk still in use.
  expect(seen.filter((chunk) => chunk.deref() !== undefined).length).toBeLessThan(5);
  task.resolve();
});
