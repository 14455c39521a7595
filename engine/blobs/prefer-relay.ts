import { err } from "../lib/result.ts";
import type { Holder } from "../model/blobs/blob-id.ts";
import type { ErrorCode, NlError } from "../model/error-code.ts";
import type { BlobLink } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";

const REMEMBERED_MILLIS = 5 * 60_000;
const SILENCE: ReadonlySet<ErrorCode> = new Set(["unreachable", "overloaded"]);

/**
 * A worker node's link, which skips a holder that recently did not respond. A server then relays the
 * data at once, so a holder behind NAT does not cost every job a connection timeout.
 */
export function preferRelay(link: BlobLink, clock: Pick<Clock, "monotonicMillis">): BlobLink {
  const silent = new Map<Holder, { readonly error: NlError; readonly untilMillis: number }>();
  const recentError = (holder: Holder): NlError | undefined => {
    const now = clock.monotonicMillis();
    for (const [one, { untilMillis }] of silent) if (untilMillis <= now) silent.delete(one);
    return silent.get(holder)?.error;
  };
  return {
    async read(source, read) {
      const known = read.mayRelay ? undefined : recentError(source.nodeId);
      if (known !== undefined) return err(known);
      const result = await link.read(source, read);
      if (result.ok) silent.delete(source.nodeId);
      else if (!read.mayRelay && SILENCE.has(result.error.code)) {
        const untilMillis = clock.monotonicMillis() + REMEMBERED_MILLIS;
        silent.set(source.nodeId, { error: result.error, untilMillis });
      }
      return result;
    },
  };
}
