import { closeSync, constants, openSync, writeSync } from "node:fs";

/** A task that does not read is asked again after this, and ever less often. */
const POLL_MILLIS = 1;
const POLL_MILLIS_MAX = 32;

/**
 * Writes `input` into a pipe as fast as it is read, and closes it at the end of either. Takes `fd` over.
 * The kernel's buffer is all that is ahead of the reader.
 */
export async function feedPipe(
  fd: number,
  input: AsyncIterable<Uint8Array>,
  readerEnded: Promise<unknown>,
): Promise<void> {
  // Opened anew, only this end does not wait: the task's end has to.
  const pipe = openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK);
  closeSync(fd);
  const chunks = input[Symbol.asyncIterator]();
  try {
    for (;;) {
      // The result of a race is kept until its last runner is in, here the end of the task: no chunk may be one.
      const arrived: Uint8Array[] = [];
      const next = chunks.next().then(({ done, value }) => {
        if (!done) arrived.push(value);
      });
      await Promise.race([next, readerEnded]);
      const [chunk] = arrived;
      if (chunk === undefined || !(await writeAll(pipe, chunk))) break;
    }
  } catch {
    // The source broke: for the task that is the end of its input.
  } finally {
    closeSync(pipe);
    void chunks.return?.().catch(() => undefined);
  }
}

/** False: nobody reads any more. */
async function writeAll(pipe: number, bytes: Uint8Array): Promise<boolean> {
  let pause = POLL_MILLIS;
  for (let from = 0; from < bytes.length; ) {
    const written = writeSome(pipe, bytes.subarray(from));
    if (written === null) return false;
    from += written;
    pause = written > 0 ? POLL_MILLIS : Math.min(pause * 2, POLL_MILLIS_MAX);
    if (from < bytes.length) await Bun.sleep(pause);
  }
  return true;
}

/** Zero: the pipe is full. Null: it has no reader. */
function writeSome(pipe: number, bytes: Uint8Array): number | null {
  try {
    return writeSync(pipe, bytes);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EAGAIN" ? 0 : null;
  }
}
