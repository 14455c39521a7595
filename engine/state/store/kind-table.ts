import { assert } from "../../lib/assert.ts";
import { hashRecord } from "../snapshot/record-hash.ts";
import type { StateHash } from "../snapshot/state-hash.ts";
import type { RecordKind, SmallRecord } from "./record-kind.ts";

/** All records of a kind, in their order. */
export type KindRecords = { readonly kind: RecordKind; readonly records: readonly SmallRecord[] };

/**
 * The records of one kind of which there are few, in the order in which they first came. Replaced,
 * never mutated. Mutable; owned by the state store.
 */
export class KindTable<R extends SmallRecord> {
  readonly kind: RecordKind<R>;
  readonly #records = new Map<R["id"], R>();
  readonly #hash: StateHash;
  readonly #featureLevel: () => number;

  constructor(kind: RecordKind<R>, hash: StateHash, featureLevel: () => number) {
    this.kind = kind;
    this.#hash = hash;
    this.#featureLevel = featureLevel;
  }

  /** To be read by everybody. */
  get records(): ReadonlyMap<R["id"], R> {
    return this.#records;
  }

  get size(): number {
    return this.#records.size;
  }

  get(id: R["id"]): R | undefined {
    return this.#records.get(id);
  }

  values(): MapIterator<R> {
    return this.#records.values();
  }

  put(record: R): void {
    // A member of a lower level would not have it, nor write it in its snapshots.
    assert(this.kind.levelFor(record) <= this.#featureLevel(), "the cluster knows this record");
    const before = this.#records.get(record.id);
    if (before !== undefined) this.#hash.subtract(hashRecord(this.kind, before));
    this.#hash.add(hashRecord(this.kind, record));
    this.#records.set(record.id, record);
    this.#forgetOldest();
  }

  /** False when it was not there. */
  remove(id: R["id"]): boolean {
    assert(this.kind.goes === "by-command", "a record of this kind goes when a command says so");
    return this.#delete(id);
  }

  #forgetOldest(): void {
    const { goes } = this.kind;
    if (typeof goes === "string" || this.#records.size <= goes.newestKept) return;
    for (const id of this.#records.keys()) {
      this.#delete(id);
      return;
    }
  }

  #delete(id: R["id"]): boolean {
    const before = this.#records.get(id);
    if (before === undefined) return false;
    this.#hash.subtract(hashRecord(this.kind, before));
    return this.#records.delete(id);
  }
}
