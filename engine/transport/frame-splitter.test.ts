import { describe, expect, test } from "bun:test";
import { FRAME_BYTES_MAX } from "./frame-codec.ts";
import { FrameSplitter } from "./frame-splitter.ts";

const bodies = ["one", "", "three and more", ""].map((text) => Buffer.from(text));
const wire = Buffer.concat(bodies.flatMap((body) => [lengthOf(body.length), body]));

describe("frames on a wire", () => {
  test("are the same wherever they are cut", () => {
    for (let size = 1; size <= wire.length; size++) {
      const frames: Buffer[] = [];
      const splitter = new FrameSplitter((frame) => frames.push(frame));

      for (let at = 0; at < wire.length; at += size) {
        expect(splitter.push(wire.subarray(at, at + size))).toBe(true);
      }

      expect(frames).toEqual(bodies);
    }
  });

  test("come one by one, before what follows them is read", () => {
    const frames: string[] = [];
    const splitter = new FrameSplitter((frame) => frames.push(String(frame)));

    const bad = Buffer.concat([lengthOf(2), Buffer.from("ok"), lengthOf(FRAME_BYTES_MAX + 1)]);

    expect(splitter.push(bad)).toBe(false);
    expect(frames).toEqual(["ok"]);
  });

  test("are rejected by their length alone, and accepted up to the limit", () => {
    const frames: number[] = [];
    const splitter = new FrameSplitter((frame) => frames.push(frame.length));

    expect(splitter.push(lengthOf(FRAME_BYTES_MAX))).toBe(true);
    expect(splitter.push(Buffer.alloc(FRAME_BYTES_MAX))).toBe(true);
    expect(splitter.push(lengthOf(0xffff_ffff))).toBe(false);

    expect(frames).toEqual([FRAME_BYTES_MAX]);
  });
});

function lengthOf(bytes: number): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes);
  return length;
}
