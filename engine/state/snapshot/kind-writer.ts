import { assert } from "../../lib/assert.ts";
import type { KindRecords } from "../store/kind-table.ts";
import type { ByteWriter } from "../store/snapshot-bytes.ts";

/**
 * Writes the records of several kinds in sequence. Each kind but nodes is prefixed by its number.
 */
export class KindWriter {
  readonly #kinds: readonly KindRecords[];
  readonly #level: number;
  #kindAt = 0;
  #recordAt = 0;

  constructor(kinds: readonly KindRecords[], level: number) {
    this.#kinds = kinds.filter(({ records }) => records.length > 0);
    this.#level = level;
  }

  get isAtEnd(): boolean {
    return this.#kindAt === this.#kinds.length;
  }

  writeNext(writer: ByteWriter): void {
    const next = this.#kinds[this.#kindAt];
    const record = next?.records[this.#recordAt];
    assert(next !== undefined && record !== undefined, "there is a next record");
    const { kind, records } = next;
    if (kind.number !== 0) writer.number(kind.number);
    kind.write(writer, record, this.#level);
    this.#recordAt += 1;
    if (this.#recordAt < records.length) return;
    this.#kindAt += 1;
    this.#recordAt = 0;
  }
}
