import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import type { Call } from "../http/route.ts";
import { SharedFrame } from "./frames.ts";
import type { WatchSink } from "./subscriber.ts";
import { watchRoute } from "./watch-route.ts";

test("a reader that stops reading is reported as behind, and as caught up in a later turn", async () => {
  const { sink, response, drained } = await opened();
  const frame = new SharedFrame({ $case: "resync", value: { reason: "x".repeat(10_000) } });

  let sent = 0;
  while (sink.send(frame)) sent += 1;
  const reader = response.body?.getReader();
  for (let i = 0; i <= sent; i++) await reader?.read();
  const inSameTurn = drained();
  await new Promise(setImmediate);

  expect(sent).toBeLessThan(10);
  expect([inSameTurn, drained()]).toEqual([0, 1]);
  expect(sink.send(frame)).toBe(true);
});

test("a reader that leaves ends its watch", async () => {
  const { response, closed } = await opened();

  await response.body?.cancel();

  expect(closed()).toBe(1);
});

/** A watch whose other end is this test. */
async function opened() {
  const sinks: WatchSink[] = [];
  const counts = { drained: 0, closed: 0 };
  const session = { drained: () => void counts.drained++, close: () => void counts.closed++ };
  const watch = (_caller: unknown, _request: unknown, sink: WatchSink) => {
    sinks.push(sink);
    return Promise.resolve(ok(session));
  };
  const call = {
    deps: { api: { watch } },
    caller: { signal: new AbortController().signal },
    request: new Request("http://localhost/v1/watch"),
  };
  const response = await watchRoute.handle(call as unknown as Call);
  const [sink] = sinks;
  if (sink === undefined) throw new Error("a watch was opened");
  return { sink, response, drained: () => counts.drained, closed: () => counts.closed };
}
