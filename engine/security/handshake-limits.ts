/** Limits on connections that are not authenticated yet. Hundreds of workers may share a NAT. */
const UNFINISHED_PER_ADDRESS_MAX = 400;
const UNFINISHED_MAX = 4000;

/** Counts unfinished TLS handshakes, in total and per remote address. */
export class HandshakeLimits {
  readonly #perAddress = new Map<string, number>();
  #all = 0;

  /** Returns false if there are too many, and the connection must be rejected. */
  begin(address: string): boolean {
    const count = this.#perAddress.get(address) ?? 0;
    if (this.#all >= UNFINISHED_MAX || count >= UNFINISHED_PER_ADDRESS_MAX) return false;
    this.#all += 1;
    this.#perAddress.set(address, count + 1);
    return true;
  }

  /** Call it exactly once for each handshake that began. */
  end(address: string): void {
    this.#all -= 1;
    const count = (this.#perAddress.get(address) ?? 1) - 1;
    if (count > 0) this.#perAddress.set(address, count);
    else this.#perAddress.delete(address);
  }
}
