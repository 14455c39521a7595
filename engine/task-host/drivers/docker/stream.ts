import { OutputThrottle } from "../output-throttle.ts";
import type { OutputStream } from "../task-driver.ts";

const HEADER_BYTES = 8;
const STDERR = 2;
/** The daemon reports its own error in such a frame, such as a log that it cannot read. */
const DAEMON_ERROR = 3;

/** Delivers a container's output as fast as the consumer and the output throttle allow. */
export function readStream(
  stream: NodeJS.ReadableStream,
  onOutput: (stream: OutputStream, bytes: Uint8Array) => void | Promise<void>,
  onDaemonError?: () => void,
): void {
  let drains: Promise<void>[] = [];
  const take = demultiplexer((name, bytes) => {
    const drained = onOutput(name, bytes);
    if (drained !== undefined) drains.push(drained);
  }, onDaemonError);
  readChunks(stream, (bytes) => {
    drains = [];
    take(bytes);
    return drains.length === 0 ? undefined : Promise.all(drains).then(() => undefined);
  });
}

/** Likewise for a stream without Docker's frames. */
export function readChunks(
  stream: NodeJS.ReadableStream,
  onChunk: (bytes: Buffer) => void | Promise<void>,
): void {
  const gate = new OutputThrottle();
  // A broken connection counts as ended, and `close` reports that.
  stream.on("error", () => undefined);
  stream.on("data", (bytes: Buffer) => {
    const drained = onChunk(bytes);
    const pause = gate.pauseAfter(bytes.length);
    if (pause === 0 && drained === undefined) return;
    stream.pause();
    void Promise.all([Bun.sleep(pause), drained]).then(() => stream.resume());
  });
}

/**
 * Splits Docker's multiplexed stream. Each frame has an 8-byte header: the first byte is the
 * stream and the last four are the length (big-endian). Chunks may end anywhere in a frame.
 */
export function demultiplexer(
  onOutput: (stream: OutputStream, bytes: Uint8Array) => void,
  onDaemonError: () => void = () => undefined,
): (bytes: Buffer) => void {
  const header = Buffer.alloc(HEADER_BYTES);
  let headerBytes = 0;
  let kind = 0;
  let remaining = 0;
  const deliver = (payload: Uint8Array): void => {
    if (kind === DAEMON_ERROR) onDaemonError();
    else onOutput(kind === STDERR ? "stderr" : "stdout", payload);
  };
  return (bytes) => {
    let position = 0;
    while (position < bytes.length) {
      if (remaining > 0) {
        const end = Math.min(bytes.length, position + remaining);
        deliver(bytes.subarray(position, end));
        remaining -= end - position;
        position = end;
        continue;
      }
      const taken = bytes.copy(
        header,
        headerBytes,
        position,
        position + HEADER_BYTES - headerBytes,
      );
      headerBytes += taken;
      position += taken;
      if (headerBytes < HEADER_BYTES) return;
      kind = header.readUInt8(0);
      remaining = header.readUInt32BE(4);
      headerBytes = 0;
    }
  };
}
