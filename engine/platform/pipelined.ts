import type { Clock } from "./clock.ts";

export const IN_FLIGHT_MAX = 8;
/** How long a request may queue behind others, which Raft's messages on the same link do too. */
const QUEUE_MILLIS = 200;
/** A link on which one request takes this long is busy with it. */
const SLOW_MILLIS = 1_000;

type Request<T> = () => Promise<T>;

type Options = {
  readonly mayOverlap?: () => boolean;
  /** Absent = real time, which code that runs in the simulator must not read. */
  readonly clock?: Clock | undefined;
};

/**
 * Yields the results of the requests in order. The number in flight grows while they do not queue, so
 * a long link is filled and a slow one is not flooded. While `mayOverlap` is false, the next request
 * is taken only after every result has been consumed.
 */
export async function* pipelined<T>(
  requests: Iterable<Request<T>> | AsyncIterable<Request<T>>,
  { mayOverlap = () => true, clock }: Options = {},
): AsyncGenerator<T> {
  const now = (): number => clock?.monotonicMillis() ?? performance.now();
  const pending: Promise<T>[] = [];
  let [depth, fastestMillis] = [1, Number.POSITIVE_INFINITY];
  const adapt = (millis: number): void => {
    fastestMillis = Math.min(fastestMillis, millis);
    const isPrompt = millis < Math.min(SLOW_MILLIS, fastestMillis + QUEUE_MILLIS);
    depth = isPrompt ? Math.min(IN_FLIGHT_MAX, depth + 1) : Math.max(1, depth - 1);
  };
  for await (const request of requests) {
    const [startedAt, result] = [now(), request()];
    // A failure is thrown in its turn, or never if the consumer has stopped.
    result.then(
      () => adapt(now() - startedAt),
      () => {},
    );
    pending.push(result);
    while (pending.length >= (mayOverlap() ? depth : 1)) yield* pending.splice(0, 1);
  }
  yield* pending;
}
