/** Whether a node's tasks outlive its lease, according to the state at a log index (ADR-0058). */
export type Exemption = { readonly isExempt: boolean; readonly index: number };

/** Follows a node's exemption from the lease through messages that arrive in any order. */
export class ExemptionWatch {
  #current: Exemption = { isExempt: false, index: 0 };
  /** The highest index at which the node is known not to be exempt. */
  #boundIndex = 0;

  get current(): Exemption {
    return this.#current;
  }

  /** An end always counts, because it is safe. */
  observe(exemption: Exemption | undefined): void {
    if (exemption?.isExempt !== true) {
      this.#boundIndex = Math.max(this.#boundIndex, exemption?.index ?? 0);
      this.#current = { isExempt: false, index: this.#boundIndex };
    } else if (exemption.index > this.#boundIndex) {
      this.#current = exemption;
    }
  }
}
