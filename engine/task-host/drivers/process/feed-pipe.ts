import { closeSync, constants, openSync, writeSync } from "node:fs";

/** The initial delay before writing to a full pipe again. It increases with each retry. */
const POLL_MILLIS = 1;
const POLL_MILLIS_MAX = 32;

/**
 * Writes `input` to a pipe as fast as it is read, and closes the pipe when either side ends. Takes
 * ownership of `fd`. Only the kernel's buffer is ahead of the reader.
 */
export async function feedPipe(
  fd: number,
  input: AsyncIterable<Uint8Array>,
  readerEnded: Promise<unknown>,
): Promise<void> {
  const pipe = openNonBlocking(fd);
  closeSync(fd);
  const chunks = input[Symbol.asyncIterator]();
  try {
    for (;;) {
      // A race retains its result until all its promises settle, here until the task exits. So
      // chunks must not be the result.
      const arrived: Uint8Array[] = [];
      const next = chunks.next().then(({ done, value }) => {
        if (!done) arrived.push(value);
      });
      await Promise.race([next, readerEnded]);
      const [chunk] = arrived;
      if (chunk === undefined || !(await writeAll(pipe, chunk))) break;
    }
  } catch {
    // The source failed, which the task sees as the end of its input.
  } finally {
    closeSync(pipe);
    void chunks.return?.().catch(() => undefined);
  }
}

/** Writes what the pipe's buffer takes, and returns the rest. */
export function fillPipe(fd: number, bytes: Uint8Array): Uint8Array {
  const pipe = openNonBlocking(fd);
  const written = writeSome(pipe, bytes) ?? 0;
  closeSync(pipe);
  return bytes.subarray(written);
}

/** Reopens the pipe so that only this end is non-blocking. The task's end must block. */
const openNonBlocking = (fd: number): number =>
  openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);

/** Returns false if the pipe has no reader. */
async function writeAll(pipe: number, bytes: Uint8Array): Promise<boolean> {
  let pause = POLL_MILLIS;
  for (let from = 0; from < bytes.length;) {
    const written = writeSome(pipe, bytes.subarray(from));
    if (written === null) return false;
    from += written;
    pause = written > 0 ? POLL_MILLIS : Math.min(pause * 2, POLL_MILLIS_MAX);
    if (from < bytes.length) await Bun.sleep(pause);
  }
  return true;
}

/** Returns 0 if the pipe is full, and null if it has no reader. */
function writeSome(pipe: number, bytes: Uint8Array): number | null {
  try {
    return writeSync(pipe, bytes);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN" ? 0 : null;
  }
}
