import { read } from "node:fs";

/** Linux's limit for a line on a terminal. */
const LINE_BYTES_MAX = 4096;
const RETRY_MILLIS = 20;

/**
 * What is typed on a terminal, read only on demand. A reader that stops early destroys
 * `process.stdin`, so a command could not prompt twice.
 */
export async function* terminalChunks(descriptor: number): AsyncGenerator<Uint8Array> {
  for (;;) {
    const buffer = Buffer.alloc(LINE_BYTES_MAX);
    const count = await readInto(buffer, descriptor);
    if (count === 0) return;
    if (count === null) await Bun.sleep(RETRY_MILLIS);
    else yield buffer.subarray(0, count);
  }
}

/** Null if nothing was typed yet: another program can leave the terminal in non-blocking mode. */
const readInto = (buffer: Buffer, descriptor: number): Promise<number | null> =>
  new Promise((resolve, reject) =>
    read(descriptor, buffer, 0, buffer.length, null, (error, count) => {
      if (error === null) resolve(count);
      else if (error.code === "EAGAIN") resolve(null);
      else reject(error);
    }),
  );
