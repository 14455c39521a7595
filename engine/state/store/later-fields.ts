import { EXTENSIBLE_RECORDS_LEVEL } from "../../model/feature-level.ts";
import type { RecordHasher } from "../hash/record-hasher.ts";
import type { Field } from "./record-fields.ts";
import type { ByteReader, ByteWriter } from "./snapshot-bytes.ts";

/** Terminates the later fields of a record, which are numbered from 1. */
const END = 0;

export type FieldsOf<R> = { readonly [Name in keyof R]-?: Field<R[Name]> };

/**
 * Fields added to a kind after it was released. Non-default values are hashed, and written after
 * the original fields, each prefixed by its number. A record with only defaults keeps the bytes and
 * hash that it had before the fields existed.
 */
export class LaterFields<R extends object> {
  readonly #names: readonly (keyof R)[];
  readonly #fields: FieldsOf<R>;
  readonly #absent: R;
  /** In the order of `#names`, so that hashing a record does not look up each field by name. */
  readonly #absentValues: readonly unknown[];

  constructor(fields: FieldsOf<R>) {
    this.#names = Object.keys(fields) as (keyof R)[];
    this.#fields = fields;
    this.#absentValues = this.#names.map((name) => fields[name].since?.absent);
    const absent = this.#names.map((name, i) => [name, this.#absentValues[i]]);
    this.#absent = Object.fromEntries(absent) as R;
  }

  write(writer: ByteWriter, record: R, level: number): void {
    if (level < EXTENSIBLE_RECORDS_LEVEL) return;
    for (const [i, name] of this.#names.entries()) {
      if (!this.#isSet(record, name)) continue;
      writer.number(i + 1);
      this.#fields[name].write(writer, record[name]);
    }
    writer.number(END);
  }

  /** Reads the later fields and adds them to the fields already read. */
  complete<First extends object>(first: First, reader: ByteReader, level: number): First & R {
    const later = this.#read(reader, level);
    // Avoids copying every record when no later field is declared.
    return this.#names.length === 0 ? (first as First & R) : { ...first, ...later };
  }

  feed(hasher: RecordHasher, record: R): void {
    for (let i = 0; i < this.#names.length; i++) {
      const name = this.#names[i];
      if (name === undefined || record[name] === this.#absentValues[i]) continue;
      hasher.word(i + 1);
      this.#fields[name].feed(hasher, record[name]);
    }
  }

  /** The lowest feature level that supports all values of this record. */
  levelFor(record: R): number {
    let level = 0;
    for (const name of this.#names) {
      if (this.#isSet(record, name)) level = Math.max(level, this.#levelOf(name));
    }
    return level;
  }

  #read(reader: ByteReader, level: number): R {
    if (level < EXTENSIBLE_RECORDS_LEVEL) return this.#absent;
    let record = this.#absent;
    for (let number = reader.number(); number !== END; number = reader.number()) {
      const name = this.#names[number - 1];
      if (name === undefined || this.#levelOf(name) > level) {
        reader.markBroken();
        return this.#absent;
      }
      record = { ...record, [name]: this.#fields[name].read(reader) };
    }
    return record;
  }

  #isSet(record: R, name: keyof R): boolean {
    return record[name] !== this.#fields[name].since?.absent;
  }

  #levelOf(name: keyof R): number {
    return this.#fields[name].since?.level ?? 0;
  }
}
