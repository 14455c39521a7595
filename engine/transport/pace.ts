/** A rate limiter without bursts: unused capacity does not accumulate. */
export class Pace {
  readonly #bytesPerMilli: number;
  #freeAt = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMilli = bytesPerSecond / 1000;
  }

  /** Reserves capacity for the bytes and returns the milliseconds to wait before sending them. */
  take(bytes: number, nowMillis: number): number {
    const at = Math.max(nowMillis, this.#freeAt);
    this.#freeAt = at + bytes / this.#bytesPerMilli;
    return at - nowMillis;
  }
}
