import { expect, test } from "bun:test";
import { ReceivedStream } from "./received-stream.ts";

function received(text: string, adoptedBytes = 0): ReceivedStream {
  const stream = new ReceivedStream(adoptedBytes);
  stream.add(Buffer.from(text));
  return stream;
}

/** Reads the log in chunks of three bytes, and returns what is delivered. */
function replay(stream: ReceivedStream, log: string) {
  const take = stream.replay();
  let delivered = "";
  for (let at = 0; at < log.length; at += 3) {
    const bytes = take(Buffer.from(log.slice(at, at + 3)));
    stream.add(bytes);
    delivered += Buffer.from(bytes).toString();
  }
  return { delivered, isExact: !stream.differs };
}

test.each([
  ["one\ntw", "one\ntwo\n", { delivered: "o\n", isExact: true }],
  ["", "one\n", { delivered: "one\n", isExact: true }],
  ["one\ntwo\n", "one\nsix\nten\n", { delivered: "ten\n", isExact: false }],
])("after %j, the log %j gives %j", (text, log, expected) => {
  expect(replay(received(text), log)).toEqual(expected);
});

test("what a previous host delivered is skipped, and the rest is compared", () => {
  expect(replay(received("two\n", 4), "one\ntwo\nsix\n")).toEqual({
    delivered: "six\n",
    isExact: true,
  });
  expect(replay(received("ten\n", 4), "one\ntwo\nsix\n").isExact).toBe(false);
});

const PART = "x".repeat(16 * 1024);

test.each([
  ["lacks it", "one\ntw", "one\no\n", true],
  ["has only its whole parts", `${PART}tw`, `${PART}o\n`, true],
  ["may have it", "one\ntw", "one\ntwo\n", false],
])("an unfinished line outlives a daemon whose log %s", (_how, text, log, isExact) => {
  const stream = received(text);

  stream.forgetUnfinishedLine();
  const first = replay(stream, log);

  expect(first.isExact).toBe(isExact);
  expect(first.delivered).toBe(isExact ? "o\n" : "two\n");
  expect(replay(stream, log)).toEqual({ delivered: "", isExact });
});
