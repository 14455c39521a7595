import { PassThrough, Writable } from "node:stream";
import type { Size } from "../../engine/ui/view/line.ts";

const END_OF_FRAME = "\u001b[?2026l";

/** The two streams of a terminal, for Ink to read from and draw on. */
export function fakeTerminal(size: Size) {
  let written = "";
  let onFrame = (): void => {};
  const input = new PassThrough();
  const output = new Writable({
    write(chunk: Buffer, _encoding, done) {
      written += chunk.toString();
      if (written.endsWith(END_OF_FRAME)) onFrame();
      done();
    },
  });
  const ignore = (): void => {};
  const rawMode = { isTTY: true, setRawMode: ignore, ref: ignore, unref: ignore };
  const take = (): string => {
    const text = written;
    written = "";
    return text;
  };
  return {
    stdin: Object.assign(input, rawMode) as unknown as NodeJS.ReadStream,
    stdout: Object.assign(output, size, { isTTY: true }) as unknown as NodeJS.WriteStream,
    type: (keys: string): void => void input.write(keys),
    /** Returns what was written since the last call. */
    take,
    /** Waits for the end of the next frame, then returns what was written. */
    async nextFrame(): Promise<string> {
      await new Promise<void>((resolve) => {
        onFrame = resolve;
      });
      return take();
    },
  };
}
