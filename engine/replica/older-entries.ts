import { type Index, NOBODY, type PeerId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { Effects, Entry } from "../raft/types.ts";
import type { ReplicaOptions } from "./replica.ts";

type Wanted = Effects["fetch"][number];

/** A multiple of the time that a chunk took, including the wait for the log. */
const REST_SHARE = 4;
const REST_MILLIS_MAX = 10;
/** How long a member that is falling further behind is served without pauses. */
const URGENT_MILLIS = 1_000;

/** The entries that a member lacked, and the commit index, when it was last served. */
type Served = { readonly lacking: number; readonly commit: Index; readonly atMillis: number };

/**
 * Reads entries that are no longer in the core's cache from the log. A member that is far behind
 * needs hundreds of consecutive chunks, each costing as much as several writes on both the log
 * thread and this one. While there are writes, chunks are therefore delayed to leave both threads
 * free in between. The delay is dropped if the member stops gaining: it must catch up under any
 * load.
 */
export class OlderEntries {
  readonly #platform: Pick<ReplicaOptions["platform"], "logStore" | "clock" | "timers">;
  readonly #served = new Map<PeerId, Served & { readonly hasLost: boolean }>();

  constructor(platform: Pick<ReplicaOptions["platform"], "logStore" | "clock" | "timers">) {
    this.#platform = platform;
  }

  read(
    { to, lo, hi, maxBytes }: Wanted,
    commit: Index,
    done: Done<readonly Entry[] | "compacted", StorageError>,
  ): void {
    const { logStore, clock, timers } = this.#platform;
    const begun = clock.monotonicMillis();
    const mayRest =
      to !== NOBODY && this.#mayRest(to, { lacking: hi - lo, commit, atMillis: begun });
    logStore.entries(lo, hi, maxBytes, (read) => {
      if (!mayRest || !read.ok) {
        done(read);
        return;
      }
      const tookMillis = clock.monotonicMillis() - begun;
      timers.after(Math.min(REST_SHARE * tookMillis, REST_MILLIS_MAX), () => done(read));
    });
  }

  #mayRest(to: PeerId, now: Served): boolean {
    const last = this.#served.get(to);
    // No member was served recently, so this is a new catch-up.
    const isFirst = last === undefined || now.atMillis - last.atMillis >= URGENT_MILLIS;
    if (!isFirst && last.hasLost) return false;
    const hasLost = !isFirst && now.lacking >= last.lacking;
    this.#served.set(to, { ...now, hasLost });
    return !isFirst && !hasLost && now.commit > last.commit;
  }
}
