export type HashLanes = { readonly low: number; readonly high: number };

/** The hash of a record, and roughly the memory that its values need. */
export type RecordHash = HashLanes & { readonly valueBytes: number };

const TEXT_HEADER_BYTES = 16;

/**
 * Hashes one record into two 32-bit lanes. The lanes are mutable registers of this object, so that
 * hashing a record allocates nothing: `begin`, feed, `end`, then read `low` and `high`.
 * Guards against divergence, not against an attacker.
 */
export class RecordHasher {
  low = 0;
  high = 0;
  valueBytes = 0;

  begin(tag: number): void {
    this.low = 0x811c9dc5;
    this.high = 0x9e3779b9;
    this.valueBytes = 0;
    this.word(tag);
  }

  word(word: number): void {
    const low = Math.imul(this.low ^ word, 0x01000193);
    const high = Math.imul(this.high + word, 0x85ebca6b);
    this.low = low ^ (low >>> 15);
    this.high = high ^ (high >>> 13);
  }

  text(text: string): void {
    this.valueBytes += TEXT_HEADER_BYTES + text.length;
    this.word(text.length);
    for (let i = 0; i < text.length; i++) this.word(text.charCodeAt(i));
  }

  /** Any safe integer; null differs from every number. */
  number(value: number | null): void {
    this.valueBytes += 8;
    if (value === null) {
      this.word(0x5bd1e995);
      return;
    }
    this.word(value | 0);
    this.word(Math.floor(value / 0x1_0000_0000) | 0);
  }

  texts(texts: readonly string[]): void {
    this.word(texts.length);
    for (const text of texts) this.text(text);
  }

  end(): void {
    for (let round = 0; round < 3; round++) this.word(this.low ^ this.high);
  }
}
