/** What a sandbox that could not be entered said about it, at most. */
const COMPLAINT_BYTES_MAX = 2000;

/**
 * The sandbox and the command write to the same pipe, and what it says may be read before the
 * news that the command runs: so it is held until that is known.
 */
export class EarlyOutput {
  readonly #output: (bytes: Uint8Array) => void | Promise<void>;
  #held: Uint8Array[] | null = [];

  constructor(output: (bytes: Uint8Array) => void | Promise<void>) {
    this.#output = output;
  }

  write(bytes: Uint8Array): void | Promise<void> {
    if (this.#held === null) return this.#output(bytes);
    this.#held.push(bytes);
  }

  /** It is little: the next chunk waits for whoever takes it. */
  release(): void {
    for (const bytes of this.#held ?? []) void this.#output(bytes);
    this.#held = null;
  }

  text(): string {
    return Buffer.concat(this.#held ?? [])
      .toString()
      .slice(0, COMPLAINT_BYTES_MAX)
      .trim();
  }
}
