import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL_FIRST } from "../../model/feature-level.ts";
import { isFull } from "../../model/limits.ts";
import { hashRecord } from "../hash/record-hash.ts";
import type { StateHash } from "../hash/state-hash.ts";
import type { KindIndex, RecordKind, SmallRecord } from "./record-kind.ts";

/** All records of a kind, in their order. */
export type KindRecords = { readonly kind: RecordKind; readonly records: readonly SmallRecord[] };

/**
 * The records of one kind, in insertion order. Records are replaced, never mutated. Mutable;
 * owned by the state store.
 */
export class KindTable<R extends SmallRecord> {
  readonly kind: RecordKind<R>;
  readonly #records = new Map<R["id"], R>();
  readonly #hash: StateHash;
  readonly #featureLevel: () => number;
  /** The store sets it if the index also reads other records. */
  index: KindIndex<R> | undefined;

  constructor(kind: RecordKind<R>, hash: StateHash, featureLevel: () => number) {
    this.kind = kind;
    this.index = kind.createIndex?.();
    this.#hash = hash;
    this.#featureLevel = featureLevel;
  }

  /** A read-only view. */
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
    // A member at a lower level would neither store this record nor write it to its snapshots.
    assert(this.kind.levelFor(record) <= this.#featureLevel(), "the cluster knows this record");
    const before = this.#records.get(record.id);
    if (before !== undefined) this.#hash.subtract(hashRecord(this.kind, before));
    this.#hash.add(hashRecord(this.kind, record));
    this.#records.set(record.id, record);
    this.index?.note(before ?? null, record);
    this.#forgetOldest();
  }

  /** False if the record did not exist. */
  remove(id: R["id"]): boolean {
    assert(this.kind.deletion !== "never", "commands may delete records of this kind");
    return this.#delete(id);
  }

  #forgetOldest(): void {
    const { deletion } = this.kind;
    if (typeof deletion === "string") return;
    if (!isFull(deletion.newestKept, this.size - 1)) return;
    const [oldest] = this.#records.keys();
    if (oldest !== undefined) this.#delete(oldest);
  }

  #delete(id: R["id"]): boolean {
    const before = this.#records.get(id);
    if (before === undefined) return false;
    this.#hash.subtract(hashRecord(this.kind, before));
    this.index?.note(before, null);
    return this.#records.delete(id);
  }
}

/** A snapshot's trailer has the size of each kind of the first level, and the sum of the others. */
export function countRecords(tables: readonly KindTable<SmallRecord>[]): {
  readonly firstKinds: readonly number[];
  readonly others: number;
} {
  const isFirst = ({ kind }: KindTable<SmallRecord>): boolean => kind.level === FEATURE_LEVEL_FIRST;
  return {
    firstKinds: tables.filter(isFirst).map(({ size }) => size),
    others: tables.filter((table) => !isFirst(table)).reduce((sum, { size }) => sum + size, 0),
  };
}
