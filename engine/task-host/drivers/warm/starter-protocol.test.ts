import { expect, test } from "bun:test";
import { encodeElement, StarterDecoder } from "./starter-protocol.ts";

const header = (...words: number[]) =>
  Buffer.from(Uint32Array.from([...words, 0, 0, 0]).slice(0, 5).buffer);

test("decodes the same events wherever the output is split", () => {
  const output = Buffer.concat([
    ...[header(0, 7), header(1, 3), Buffer.from("out"), header(2, 1), Buffer.from("e")],
    header(4, 1),
    header(3, 256, 3, 2, 3),
  ]);

  for (let size = 1; size <= output.length; size++) {
    const seen = { pid: 0, stdout: "", stderr: "", holdsOutput: false, end: {} };
    const decoder = new StarterDecoder();
    for (let at = 0; at < output.length; at += size) {
      void decoder.decode(output.subarray(at, at + size), {
        onMounted: () => undefined,
        onStarted: (pid) => Object.assign(seen, { pid }),
        onOutput: (stream, bytes) => {
          seen[stream] += Buffer.from(bytes).toString();
        },
        onBackground: (holdsOutput) => Object.assign(seen, { holdsOutput }),
        onEnded: (end) => Object.assign(seen, { end }),
      });
    }

    const end = {
      waitStatus: 256,
      isReusable: true,
      hasFilledTmp: true,
      hasFilledShm: false,
      cpuTimeMillis: 2,
      peakMemoryBytes: 3072,
    };
    expect(seen).toEqual({ pid: 7, stdout: "out", stderr: "e", holdsOutput: true, end });
  }
});

test("does not encode a value that would become two words", () => {
  expect(encodeElement({ directory: "/", env: { A: "a\0b" }, command: ["true"] })).toBeNull();
});
