import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { within } from "../../platform/within.ts";
import type { Call } from "./route.ts";

/** Longer than it takes to look up a job and reject an unauthorized reader. */
const REJECTED_WITHIN_MILLIS = 500;

/**
 * Starts a streamed response. It briefly waits for an early error, which must be sent as an HTTP
 * status rather than as a broken stream. A stream that is idle at first must not delay the headers.
 */
export async function begin<T>(
  { caller, deps }: Call,
  items: AsyncIterable<Result<T, NlError>>,
): Promise<Result<AsyncGenerator<Result<T, NlError>>, NlError>> {
  const iterator = items[Symbol.asyncIterator]();
  const first = iterator.next();
  // Also needed if the reader left before the first chunk: an unstarted generator runs no cleanup.
  const end = (): void => {
    iterator.return?.().catch(deps.onBug);
  };
  caller.signal.addEventListener("abort", end, { once: true });
  const early = await within(deps.platform.timers, REJECTED_WITHIN_MILLIS, first);
  if (caller.signal.aborted) end();
  if (early?.done !== false || early.value.ok) return ok(resumed(first, iterator));
  end();
  return err(early.value.error);
}

/** Continues a stream whose first item has already been requested. */
async function* resumed<T>(
  first: Promise<IteratorResult<T>>,
  rest: AsyncIterator<T>,
): AsyncGenerator<T> {
  try {
    for (let next = await first; next.done !== true; next = await rest.next()) yield next.value;
  } finally {
    await rest.return?.();
  }
}
