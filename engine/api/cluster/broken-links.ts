import type { NodeId } from "../../model/ids.ts";

type Report = {
  readonly atMillis: number;
  /** When each server was first reported, without a break. */
  readonly sinceMillis: ReadonlyMap<NodeId, number>;
};

/** A server that has just started or joined is dialled well within this time. */
const GRACE_MILLIS = 8_000;
/** An older report is ignored. */
const REPORT_AGE_MILLIS_MAX = 10_000;

/**
 * The servers that respond to the leader, but to which another server cannot connect.
 * Followers need each other only for an election, so nothing else reveals such a firewall.
 */
export class BrokenLinks {
  readonly #reports = new Map<NodeId, Report>();

  hear(from: NodeId, unreachable: readonly NodeId[], atMillis: number): void {
    this.#forgetOld(atMillis);
    const before = this.#reports.get(from)?.sinceMillis;
    const sinceMillis = new Map(unreachable.map((to) => [to, before?.get(to) ?? atMillis]));
    this.#reports.set(from, { atMillis, sinceMillis });
  }

  /** By the server that cannot connect. */
  confirmed(nowMillis: number): ReadonlyMap<NodeId, readonly NodeId[]> {
    this.#forgetOld(nowMillis);
    return new Map(
      [...this.#reports].map(([from, { atMillis, sinceMillis }]) => [
        from,
        [...sinceMillis].filter(([, since]) => atMillis - since >= GRACE_MILLIS).map(([to]) => to),
      ]),
    );
  }

  #forgetOld(nowMillis: number): void {
    for (const [from, { atMillis }] of this.#reports) {
      if (nowMillis - atMillis > REPORT_AGE_MILLIS_MAX) this.#reports.delete(from);
    }
  }
}
