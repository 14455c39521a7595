import { closeSync } from "node:fs";
import { OutputThrottle } from "../output-throttle.ts";

export type PipeReader = {
  /** Open until the reader has ended. */
  readonly fd: number;
  /** Resolves when every writer has closed the pipe, or after `cancel`. */
  readonly ended: Promise<void>;
  readonly hasEnded: () => boolean;
  /** Whether the consumer is applying backpressure. */
  readonly isHeld: () => boolean;
  /** The number of bytes read. */
  readonly bytes: () => number;
  cancel(): void;
};

/**
 * Delivers chunks from the pipe and closes `fd` at its end. If `onBytes` returns a promise,
 * nothing is read until it resolves, which blocks the writers.
 */
export function readPipe(
  fd: number,
  onBytes: (bytes: Uint8Array) => void | Promise<void>,
): PipeReader {
  const reader = Bun.file(fd).stream().getReader();
  const gate = new OutputThrottle();
  let isHeld = false;
  let hasEnded = false;
  let bytes = 0;
  const drain = async (): Promise<void> => {
    for (;;) {
      const { value, done } = await reader.read();
      if (done) return;
      bytes += value.length;
      const drained = onBytes(value);
      if (drained !== undefined) {
        isHeld = true;
        await drained;
        isHeld = false;
      }
      const pause = gate.pauseAfter(value.length);
      if (pause > 0) await Bun.sleep(pause);
    }
  };
  // A broken pipe counts as ended.
  const ended = drain()
    .catch(() => undefined)
    .finally(() => {
      hasEnded = true;
      closeSync(fd);
    });
  const cancel = () => void reader.cancel().catch(() => undefined);
  return { fd, ended, hasEnded: () => hasEnded, isHeld: () => isHeld, bytes: () => bytes, cancel };
}
