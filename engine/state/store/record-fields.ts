import type { RecordHasher } from "../hash/record-hasher.ts";
import { enumNamesOf, readEnum } from "./enum-numbers.ts";
import type { ByteReader, ByteWriter } from "./snapshot-bytes.ts";

/** How the values of one field are written in snapshots, read again, and hashed. */
export type Field<V> = {
  write(writer: ByteWriter, value: V): void;
  read(reader: ByteReader): V;
  feed(hasher: RecordHasher, value: V): void;
  /**
   * Null for an original field of its kind. Otherwise the feature level that added it, and its
   * default value, which is neither written nor hashed.
   */
  readonly since: { readonly level: number; readonly absent: V } | null;
};

/** The record that a table of fields declares. Its `omittable` fields are optional. */
export type RecordOf<Fields> = {
  readonly [Name in keyof Fields as Exclude<Name, Omittable<Fields>>]: ValueOf<Fields[Name]>;
} & { readonly [Name in Omittable<Fields>]?: ValueOf<Fields[Name]> };

type ValueOf<F> = F extends Field<infer V> ? V : never;
type Omittable<F> = {
  [Name in keyof F]: undefined extends ValueOf<F[Name]> ? Name : never;
}[keyof F];

/**
 * A field added after its kind was released. Such fields are only appended, never moved or removed.
 */
export const later = <V extends string | number | boolean | null>(
  level: number,
  absent: V,
  field: Field<V>,
): Field<V> => ({ ...field, since: { level, absent } });

/** Like `later`, for a field that records omit unless it has a value. */
export const omittable = <V>(level: number, field: Field<V>): Field<V | undefined> => ({
  write: (writer, value) => value === undefined || field.write(writer, value),
  read: field.read,
  feed: (hasher, value) => value === undefined || field.feed(hasher, value),
  since: { level, absent: undefined },
});

export const text = <V extends string>(): Field<V> => ({
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text() as V,
  feed: (hasher, value) => hasher.text(value),
  since: null,
});

/** Frequently repeated text, written once per snapshot. */
export const word = <V extends string>(): Field<V> => ({
  write: (writer, value) => writer.word(value),
  read: (reader) => reader.word() as V,
  feed: (hasher, value) => hasher.text(value),
  since: null,
});

/** A non-negative integer. */
export const number = <V extends number>(): Field<V> => ({
  write: (writer, value) => writer.number(value),
  read: (reader) => reader.number() as V,
  feed: (hasher, value) => hasher.number(value),
  since: null,
});

/** A nullable number. */
export const optional = <V extends number>(): Field<V | null> => ({
  write: (writer, value) => writer.optional(value),
  read: (reader) => reader.optional() as V | null,
  feed: (hasher, value) => hasher.number(value),
  since: null,
});

export const bytes = (): Field<Uint8Array> => ({
  write: (writer, value) => writer.bytes(value),
  // Copied, because the reader reuses its buffer.
  read: (reader) => reader.bytes().slice(),
  feed(hasher, value) {
    hasher.word(value.length);
    for (const byte of value) hasher.word(byte);
    hasher.valueBytes += value.length;
  },
  since: null,
});

export const flag = (): Field<boolean> => ({
  write: (writer, value) => writer.flag(value),
  read: (reader) => reader.flag(),
  feed: (hasher, value) => hasher.word(value ? 1 : 0),
  since: null,
});

/** An enum value, written as its number. */
export function choice<V extends string>(numbers: Readonly<Record<V, number>>): Field<V> {
  const words = enumNamesOf(numbers);
  return {
    write: (writer, value) => writer.byte(numbers[value]),
    read: (reader) => readEnum(words, reader),
    feed: (hasher, value) => hasher.text(value),
    since: null,
  };
}

export const list = <V>(item: Field<V>): Field<readonly V[]> => ({
  write(writer, values) {
    writer.number(values.length);
    for (const value of values) item.write(writer, value);
  },
  read(reader) {
    const values: V[] = [];
    for (let left = reader.number(); left > 0 && !reader.isBroken; left--) {
      values.push(item.read(reader));
    }
    return values;
  },
  feed(hasher, values) {
    hasher.word(values.length);
    for (const value of values) item.feed(hasher, value);
  },
  since: null,
});

/** A value with several fields, none of which may be a `later` field. */
export function group<V extends object>(
  fields: {
    readonly [Name in keyof V]-?: Field<V[Name]>;
  },
): Field<V> {
  const names = Object.keys(fields) as (keyof V)[];
  return {
    write(writer, value) {
      for (const name of names) fields[name].write(writer, value[name]);
    },
    read(reader) {
      const value: Partial<V> = {};
      for (const name of names) value[name] = fields[name].read(reader);
      return value as V;
    },
    feed(hasher, value) {
      for (const name of names) fields[name].feed(hasher, value[name]);
    },
    since: null,
  };
}
