/** An open read of large output holds one of its server's turns, for which other readers may wait. */
const UNNEEDED_MILLIS_MAX = 3_000;

/**
 * Requests the first item now, instead of when it is needed. If it is not needed soon, as behind a
 * pager, the read is closed and later repeated.
 */
export function prefetched<T>(open: (signal: AbortSignal) => AsyncIterable<T>): AsyncIterable<T> {
  const early = new AbortController();
  const iterator = open(early.signal)[Symbol.asyncIterator]();
  const first = iterator.next();
  const timer = setTimeout(() => early.abort(), UNNEEDED_MILLIS_MAX).unref();
  return (async function* () {
    clearTimeout(timer);
    if (early.signal.aborted) return yield* open(new AbortController().signal);
    for (let next = await first; !next.done; next = await iterator.next()) yield next.value;
  })();
}
