import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Call } from "./route.ts";

/** Longer than it takes to find a job, and to see that the caller may not read it. */
const REFUSED_WITHIN_MILLIS = 500;

/**
 * The items of an answer that comes chunk by chunk. A refusal is an answer with its own status, not
 * half a stream: it is waited for a little. What is silent at first must not keep its reader waiting
 * for the beginning of the answer.
 */
export async function begin<T>(
  { caller, deps }: Call,
  items: AsyncIterable<Result<T, NlError>>,
): Promise<Result<AsyncGenerator<Result<T, NlError>>, NlError>> {
  const iterator = items[Symbol.asyncIterator]();
  const first = iterator.next();
  // Also when the reader has left before the first chunk: a generator that nobody began ends nothing.
  const end = (): void => {
    iterator.return?.().catch(deps.onBug);
  };
  caller.signal.addEventListener("abort", end, { once: true });
  const { promise: silence, resolve } = Promise.withResolvers<null>();
  const cancel = deps.platform.timers.after(REFUSED_WITHIN_MILLIS, () => resolve(null));
  const early = await Promise.race([first, silence]);
  cancel();
  if (caller.signal.aborted) end();
  if (early?.done !== false || early.value.ok) return ok(resumed(first, iterator));
  end();
  return err(early.value.error);
}

/** Goes on where the first item has been asked for already. */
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
