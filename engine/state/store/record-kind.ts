import type { LimitName } from "../../model/limits.ts";
import type { RecordHasher } from "../hash/record-hasher.ts";
import { type FieldsOf, LaterFields } from "./later-fields.ts";
import type { ByteReader, ByteWriter } from "./snapshot-bytes.ts";

export type SmallRecord = { readonly id: string };

/** Derived from the records of one kind, and not stored. It must not depend on their history. */
export type KindIndex<R> = {
  /** Null stands for a record that is new, or deleted. */
  note(before: R | null, after: R | null): void;
};

type Eviction = { readonly newestKept: LimitName };

/** See "A new kind of record" in CONTRIBUTING.md. */
type Declaration<R extends SmallRecord> = {
  /** Used in messages and facts. */
  readonly name: string;
  /**
   * Prefixes its records in snapshots and hashes. Never reused: a new kind takes an unused number
   * of 16 or more.
   */
  readonly number: number;
  /** The feature level that introduced it. */
  readonly level: number;
  /** How records are deleted: never, by a command, or also oldest first above a limit. */
  readonly deletion: "never" | "by-command" | Eviction;
  /** Whether `nl snapshot restore` copies the records into the new cluster. */
  readonly isRestored: boolean;
  /** In stored order. Fields added later come last. */
  readonly fields: FieldsOf<R>;
  /** Only for kinds of feature level 1, whose hash order differs from their stored order. */
  readonly hashedAs?: {
    readonly tag: number;
    /** The number of leading text fields, which is hashed first. */
    readonly textCount?: number;
    readonly order: readonly (keyof R)[];
  };
};

export type RecordKind<R extends SmallRecord = SmallRecord> = Pick<
  Declaration<R>,
  "name" | "number" | "level" | "deletion" | "isRestored"
> & {
  readonly hashTag: number;
  write(writer: ByteWriter, record: R, level: number): void;
  read(reader: ByteReader, level: number): R;
  feed(hasher: RecordHasher, record: R): void;
  /** The lowest feature level that supports this record. */
  levelFor(record: R): number;
  createIndex?(): KindIndex<R>;
};

export type IndexedKind<R extends SmallRecord, I> = RecordKind<R> & { createIndex(): I };

/** Gives a kind an index, which each state keeps current. Read it with `view.index(KIND)`. */
export const indexedKind = <R extends SmallRecord, I extends KindIndex<R>>(
  kind: RecordKind<R>,
  createIndex: () => I,
): IndexedKind<R, I> => ({ ...kind, createIndex });

export function recordKind<R extends SmallRecord>(declaration: Declaration<R>): RecordKind<R> {
  const { name, number, level, deletion, isRestored, fields, hashedAs } = declaration;
  const names = Object.keys(fields) as (keyof R)[];
  const first = names.filter((field) => fields[field].since === null);
  const isLater = ([field]: [string, unknown]): boolean => !first.includes(field as keyof R);
  const later = new LaterFields<R>(
    Object.fromEntries(Object.entries(fields).filter(isLater)) as FieldsOf<R>,
  );
  const hashed = hashedAs?.order ?? first;
  return {
    name,
    number,
    level,
    deletion,
    isRestored,
    hashTag: hashedAs?.tag ?? number,
    write(writer, record, clusterLevel) {
      for (const field of first) fields[field].write(writer, record[field]);
      later.write(writer, record, clusterLevel);
    },
    read(reader, clusterLevel) {
      const values: Partial<R> = {};
      for (const field of first) values[field] = fields[field].read(reader);
      // The cast is safe: the declaration covers every field of `R`.
      return later.complete(values, reader, clusterLevel) as R;
    },
    feed(hasher, record) {
      if (hashedAs?.textCount !== undefined) hasher.word(hashedAs.textCount);
      for (const field of hashed) fields[field].feed(hasher, record[field]);
      later.feed(hasher, record);
    },
    levelFor: (record) => Math.max(level, later.levelFor(record)),
  };
}
