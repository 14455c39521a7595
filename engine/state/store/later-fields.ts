import type { RecordHasher } from "../snapshot/record-hasher.ts";
import type { ByteReader, ByteWriter } from "../snapshot/snapshot-bytes.ts";
import type { Field } from "./record-fields.ts";

/** From this level on a record may have fields behind those that its kind began with. */
const LEVEL = 2;
/** Ends the later fields of a record; the first one has the number 1. */
const END = 0;

export type FieldsOf<R> = { readonly [Name in keyof R]-?: Field<R[Name]> };

/**
 * The fields that came to records later than their kind: what has been said of them is written
 * behind the others, each after its number, and hashed. A record of which nothing was said has the
 * bytes and the hash that it had before there were such fields.
 */
export class LaterFields<R extends object> {
  readonly #names: readonly (keyof R)[];
  readonly #fields: FieldsOf<R>;
  readonly #absent: R;

  constructor(fields: FieldsOf<R>) {
    this.#names = Object.keys(fields) as (keyof R)[];
    this.#fields = fields;
    const absent = this.#names.map((name) => [name, fields[name].since?.absent]);
    this.#absent = Object.fromEntries(absent) as R;
  }

  write(writer: ByteWriter, record: R, level: number): void {
    if (level < LEVEL) return;
    for (const [i, name] of this.#names.entries()) {
      if (!this.#isSaid(record, name)) continue;
      writer.number(i + 1);
      this.#fields[name].write(writer, record[name]);
    }
    writer.number(END);
  }

  /** The record with its later fields behind those that were read already. */
  complete<First extends object>(first: First, reader: ByteReader, level: number): First & R {
    const later = this.#read(reader, level);
    // Where none is declared, a million copies would be for nothing.
    return this.#names.length === 0 ? (first as First & R) : { ...first, ...later };
  }

  feed(hasher: RecordHasher, record: R): void {
    for (let i = 0; i < this.#names.length; i++) {
      const name = this.#names[i];
      if (name === undefined || !this.#isSaid(record, name)) continue;
      hasher.word(i + 1);
      this.#fields[name].feed(hasher, record[name]);
    }
  }

  /** The lowest level whose members all understand what this record says. */
  levelFor(record: R): number {
    const said = this.#names.filter((name) => this.#isSaid(record, name));
    return Math.max(0, ...said.map((name) => this.#levelOf(name)));
  }

  #read(reader: ByteReader, level: number): R {
    if (level < LEVEL) return this.#absent;
    let record = this.#absent;
    for (let number = reader.number(); number !== END; number = reader.number()) {
      const name = this.#names[number - 1];
      if (name === undefined || this.#levelOf(name) > level) {
        reader.refuse();
        return this.#absent;
      }
      record = { ...record, [name]: this.#fields[name].read(reader) };
    }
    return record;
  }

  #isSaid(record: R, name: keyof R): boolean {
    return record[name] !== this.#fields[name].since?.absent;
  }

  #levelOf(name: keyof R): number {
    return this.#fields[name].since?.level ?? 0;
  }
}
