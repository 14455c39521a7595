/** A single failure may be chance, and must not fail a whole array. */
const SHARED_FROM_COUNT = 3;
const SHARED_MILLIS = 10_000;

type Failure = {
  readonly error: string;
  /** The pulls that have failed in a row. */
  readonly count: number;
  readonly expiresAtMillis: number;
  /** The jobs that have got this error. Their retries pull again. */
  readonly jobIds: Set<string>;
};

/** Keeps the jobs of one node from flooding a registry that rejects their pulls. */
export class FailedPulls {
  /** In order of expiry. */
  readonly #failures = new Map<string, Failure>();
  readonly #nowMillis: () => number;

  constructor(nowMillis = () => performance.now()) {
    this.#nowMillis = nowMillis;
  }

  /** Calls `pull`, unless pulls from this source keep failing. Returns the error, or null. */
  async run(
    source: string,
    jobId: string,
    pull: () => Promise<string | null>,
  ): Promise<string | null> {
    this.#expire();
    const known = this.#failures.get(source);
    if (known !== undefined && known.count >= SHARED_FROM_COUNT && !known.jobIds.has(jobId)) {
      known.jobIds.add(jobId);
      return `${known.error.trim()}; from a pull in the last ${SHARED_MILLIS / 1000} s`;
    }
    const error = await pull();
    const count = (this.#failures.get(source)?.count ?? 0) + 1;
    this.#failures.delete(source);
    if (error === null) return null;
    const expiresAtMillis = this.#nowMillis() + SHARED_MILLIS;
    this.#failures.set(source, { error, count, expiresAtMillis, jobIds: new Set([jobId]) });
    return error;
  }

  #expire(): void {
    for (const [source, { expiresAtMillis }] of this.#failures) {
      if (expiresAtMillis > this.#nowMillis()) return;
      this.#failures.delete(source);
    }
  }
}
