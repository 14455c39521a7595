import { expect, test } from "bun:test";
import { PassThrough } from "node:stream";
import { demultiplexer, readStream } from "./stream.ts";

function frame(stream: number, text: string): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt8(stream, 0);
  header.writeUInt32BE(text.length, 4);
  return Buffer.concat([header, Buffer.from(text)]);
}

const wire = Buffer.concat([frame(1, "one"), frame(2, ""), frame(2, "two"), frame(1, "three")]);

test.each([1, 2, 3, 7, 8, 9, 1000])("reassembles frames that arrive %d bytes at a time", (size) => {
  const seen = { stdout: "", stderr: "" };
  const take = demultiplexer((stream, bytes) => {
    seen[stream] += Buffer.from(bytes).toString();
  });

  for (let at = 0; at < wire.length; at += size) take(wire.subarray(at, at + size));

  expect(seen).toEqual({ stdout: "onethree", stderr: "two" });
});

test("stops reading a container under backpressure", async () => {
  const stream = new PassThrough();
  const { promise, resolve } = Promise.withResolvers<void>();
  const seen: string[] = [];
  readStream(stream, (_name, bytes) => {
    seen.push(Buffer.from(bytes).toString());
    return seen.length === 1 ? promise : undefined;
  });

  stream.write(frame(1, "one"));
  await Bun.sleep(5);
  stream.end(frame(1, "two"));
  await Bun.sleep(5);
  const early = seen.join();
  resolve();
  await new Promise((done) => stream.once("end", done));

  expect(early).toBe("one");
  expect(seen.join()).toBe("one,two");
});

test("the daemon's own error is reported, and is not output", () => {
  const seen: string[] = [];
  const take = demultiplexer(
    (stream, bytes) => seen.push(`${stream}:${Buffer.from(bytes)}`),
    () => seen.push("error"),
  );

  take(Buffer.from("\x03\0\0\0\0\0\0\x03bad\x01\0\0\0\0\0\0\x02ok"));

  expect(seen).toEqual(["error", "stdout:ok"]);
});
