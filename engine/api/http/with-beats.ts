import type { Timers } from "../../platform/timers.ts";
import { within } from "../../platform/within.ts";

const BEAT_MILLIS = 10_000;
/**
 * An SSE comment, which clients ignore. It stops proxies and servers from closing an idle stream.
 */
const BEAT = ": beat\n\n";

/** Adds a keep-alive comment whenever the stream has been idle for a while. */
export async function* withBeats(
  events: AsyncGenerator<string>,
  timers: Timers,
): AsyncGenerator<string> {
  try {
    for (let next = events.next(); ;) {
      const event = await within(timers, BEAT_MILLIS, next);
      if (event?.done === true) return;
      yield event === null ? BEAT : event.value;
      if (event !== null) next = events.next();
    }
  } finally {
    await events.return(undefined);
  }
}
