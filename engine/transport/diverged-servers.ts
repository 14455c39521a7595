import type { NodeId } from "../model/ids.ts";
import { divergedWarning } from "../model/node/node-warnings.ts";
import type { Clock } from "../platform/clock.ts";
import type { PeerAddress } from "../platform/transport.ts";

/** A running server redials at least once a second. One that yields must not cause an alert. */
const REMEMBERED_MILLIS = 5_000;
/** Further servers are not named. */
const SERVERS_MAX = 16;

/**
 * The running servers that have this cluster's certificates, but another history. A recovery or a
 * restore leaves such servers behind. Unless one side yields (ADR-0136), both warn.
 */
export class DivergedServers {
  readonly #clock: Clock;
  readonly #seen = new Map<NodeId, { readonly address: string; readonly atMillis: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  note({ nodeId, address }: Pick<PeerAddress, "nodeId" | "address">): void {
    this.#forgetSilent();
    if (this.#seen.size >= SERVERS_MAX && !this.#seen.has(nodeId)) return;
    this.#seen.set(nodeId, { address, atMillis: this.#clock.monotonicMillis() });
  }

  warnings(): readonly string[] {
    this.#forgetSilent();
    const names = [...this.#seen].map(([nodeId, { address }]) => `${nodeId} (${address})`);
    return names.length === 0 ? [] : [divergedWarning(names.sort())];
  }

  #forgetSilent(): void {
    const oldest = this.#clock.monotonicMillis() - REMEMBERED_MILLIS;
    for (const [nodeId, { atMillis }] of this.#seen) {
      if (atMillis < oldest) this.#seen.delete(nodeId);
    }
  }
}
