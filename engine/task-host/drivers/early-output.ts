/** Maximum length of the error output kept from a sandbox that failed to start. */
const ERROR_BYTES_MAX = 2000;

/**
 * The sandbox and the command write to the same pipe, and output may be read before the command is
 * known to be running. It is buffered until then.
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

  /** The buffer is small, so backpressure applies only from the next chunk on. */
  release(): void {
    for (const bytes of this.#held ?? []) void this.#output(bytes);
    this.#held = null;
  }

  text(): string {
    return Buffer.concat(this.#held ?? [])
      .toString()
      .slice(0, ERROR_BYTES_MAX)
      .trim();
  }
}
