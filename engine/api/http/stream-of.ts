import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";

/**
 * A response body that is produced as fast as it is read, with up to `waitingBytes` buffered. A
 * stream of type "direct" would be faster, but would buffer without limit for a slow reader.
 */
export function streamOf(
  items: AsyncGenerator<string | Uint8Array>,
  waitingBytes = 0,
): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder();
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { value, done } = await items.next();
        if (done === true) controller.close();
        else controller.enqueue(typeof value === "string" ? encoder.encode(value) : value);
      },
      async cancel() {
        await items.return(undefined);
      },
    },
    new ByteLengthQueuingStrategy({ highWaterMark: waitingBytes }),
  );
}

/** Aborts the connection, so that the client cannot mistake a part of a body for all of it. */
export function orAbort<T>(item: Result<T, NlError>): T {
  if (!item.ok) throw new Error(item.error.message);
  return item.value;
}
