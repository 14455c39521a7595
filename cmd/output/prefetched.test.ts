import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { prefetched } from "./prefetched.ts";

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function source() {
  const signals: AbortSignal[] = [];
  async function* open(signal: AbortSignal): AsyncGenerator<number> {
    signals.push(signal);
    for (const item of [1, 2, 3]) if (!signal.aborted) yield item;
  }
  return { open, closed: () => signals.map(({ aborted }) => aborted) };
}

test("a read that is not needed for long is closed, and repeated when it is needed", async () => {
  const { open, closed } = source();
  const items = prefetched(open);

  jest.advanceTimersByTime(60_000);

  expect(closed()).toEqual([true]);
  expect(await Array.fromAsync(items)).toEqual([1, 2, 3]);
});

test("a read that has begun stays open, however slow its consumer is", async () => {
  const { open, closed } = source();
  const seen: number[] = [];

  for await (const item of prefetched(open)) {
    seen.push(item);
    jest.advanceTimersByTime(60_000);
  }

  expect([seen, closed()]).toEqual([[1, 2, 3], [false]]);
});
