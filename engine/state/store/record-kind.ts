import type { RecordHasher } from "../snapshot/record-hasher.ts";
import type { ByteReader, ByteWriter } from "../snapshot/snapshot-bytes.ts";
import { type FieldsOf, LaterFields } from "./later-fields.ts";

export type SmallRecord = { readonly id: string };

/** What is said once of a kind of record of which there are few: see README, A new kind of record. */
type Declaration<R extends SmallRecord> = {
  /** For people, and in facts. */
  readonly name: string;
  /**
   * Stands before its records in snapshots, and in their hashes. Never used for anything else: a new
   * kind takes the next one from 16 on.
   */
  readonly number: number;
  /** The feature level that brought it. */
  readonly level: number;
  /** How its records go: never, when a command says so, or the oldest when there are too many. */
  readonly goes: "never" | "by-command" | { readonly newestKept: number };
  /** Whether `nl snapshot restore` takes it along into the new cluster. */
  readonly isRestored: boolean;
  /** In the order in which they are written. Those that came later than the kind are the last. */
  readonly fields: FieldsOf<R>;
  /** Of the kinds of the first nl alone, which hashed in another way than it wrote. */
  readonly hashedAs?: {
    readonly tag: number;
    /** So many texts come first, and their number before them. */
    readonly textCount?: number;
    readonly order: readonly (keyof R)[];
  };
};

export type RecordKind<R extends SmallRecord = SmallRecord> = Pick<
  Declaration<R>,
  "name" | "number" | "level" | "goes" | "isRestored"
> & {
  readonly hashTag: number;
  write(writer: ByteWriter, record: R, level: number): void;
  read(reader: ByteReader, level: number): R;
  feed(hasher: RecordHasher, record: R): void;
  /** The lowest feature level at which this record may be there. */
  levelFor(record: R): number;
};

export function recordKind<R extends SmallRecord>(declaration: Declaration<R>): RecordKind<R> {
  const { name, number, level, goes, isRestored, fields, hashedAs } = declaration;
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
    goes,
    isRestored,
    hashTag: hashedAs?.tag ?? number,
    write(writer, record, clusterLevel) {
      for (const field of first) fields[field].write(writer, record[field]);
      later.write(writer, record, clusterLevel);
    },
    read(reader, clusterLevel) {
      const values = first.map((field) => [field, fields[field].read(reader)]);
      // Every field is there: the declaration has each field of `R`.
      return later.complete(Object.fromEntries(values), reader, clusterLevel) as R;
    },
    feed(hasher, record) {
      if (hashedAs?.textCount !== undefined) hasher.word(hashedAs.textCount);
      for (const field of hashed) fields[field].feed(hasher, record[field]);
      later.feed(hasher, record);
    },
    levelFor: (record) => Math.max(level, later.levelFor(record)),
  };
}
