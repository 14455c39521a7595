import { following, type Index } from "../model/ids.ts";

/** The sampling interval as a fraction of `maxBytes`; it determines the precision. */
const STEP = 1 / 16;

type Sample = {
  readonly index: Index;
  /** Total size of the entries recorded up to this sample. */
  readonly bytes: number;
};

/**
 * Finds where the last `maxBytes` of the applied log begin. It keeps a few samples instead of every
 * entry's size, so the result may fall short by a sixteenth plus one turn's entries.
 */
export class LogTail {
  readonly #maxBytes: number;
  /** Oldest first. Only the first one may lie farther back than `maxBytes`. */
  #samples: readonly Sample[] = [];
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Records the bytes applied up to `index`. */
  note(index: Index, bytes: number): void {
    this.#bytes += bytes;
    const newest = this.#samples.at(-1);
    if (newest !== undefined && this.#bytes - newest.bytes < this.#maxBytes * STEP) return;
    const samples = [...this.#samples, { index, bytes: this.#bytes }];
    this.#samples = samples.slice(Math.max(0, this.#firstWithin(samples) - 1));
  }

  /** Null until `maxBytes` have been recorded, because earlier entries have unknown sizes. */
  get firstIndex(): Index | null {
    const within = this.#firstWithin(this.#samples);
    const last = this.#samples[within];
    return last === undefined || within === 0 ? null : following(last.index);
  }

  #firstWithin(samples: readonly Sample[]): number {
    return samples.findIndex(({ bytes }) => this.#bytes - bytes <= this.#maxBytes);
  }
}
