import { SPEC_FIELD } from "./spec-field-numbers.ts";

/**
 * Reads single fields of canonical spec bytes, which is much faster than decoding them. Code that has
 * a job uses the accessors of its `SpecRecord` instead.
 */

export type SpecField = keyof typeof SPEC_FIELD;

/**
 * Reads only one numeric field, because decoding the whole spec would cost more than the rest of apply.
 * Scans the bytes in place: a reader object would attach an ArrayBuffer to them, which costs 100 B for
 * as long as the job is kept. Returns 0 if the bytes are not a spec.
 */
export function numberIn(bytes: Uint8Array, field: SpecField): number {
  const wanted = SPEC_FIELD[field] << 3;
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    if (tag.value === wanted) return value.value;
    const wireType = tag.value & 7;
    if (wireType === VARINT) position = value.end;
    else if (wireType === BYTES) position = value.end + value.value;
    else return 0;
  }
  return 0;
}

/** The field numbers from `after` up to this one are for relations to other jobs. */
const RELATION_FIELD_MAX = 99;

/**
 * Whether a spec has a field such as `after`, `array` or `concurrency`. Scans the bytes in place, like
 * `numberIn`.
 */
export function relatesToOthers(bytes: Uint8Array): boolean {
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    if (tag.value >>> 3 >= SPEC_FIELD.after) return tag.value >>> 3 <= RELATION_FIELD_MAX;
    const value = varintAt(bytes, tag.end);
    const wireType = tag.value & 7;
    if (wireType === VARINT) position = value.end;
    else if (wireType === BYTES) position = value.end + value.value;
    else return false;
  }
  return false;
}

/**
 * Returns copies of the strings or messages in one field of canonical spec bytes, whose fields are sorted
 * by number. For callers that read one field of thousands of specs.
 */
export function wireFields(bytes: Uint8Array, field: SpecField): readonly Uint8Array[] {
  const number = SPEC_FIELD[field];
  const found: Uint8Array[] = [];
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    const fieldNumber = Math.floor(tag.value / 8);
    const isBytes = (tag.value & 7) === BYTES;
    if (fieldNumber > number || !(isBytes || (tag.value & 7) === VARINT)) break;
    position = isBytes ? value.end + value.value : value.end;
    if (fieldNumber === number && isBytes) found.push(bytes.slice(value.end, position));
  }
  return found;
}

export const hasField = (bytes: Uint8Array, field: SpecField): boolean =>
  wireFields(bytes, field).length > 0;

/** Spec bytes without the fields between `from` and `to`, inclusive, for decoding the others. */
export function withoutFields(bytes: Uint8Array, from: SpecField, to = from): Uint8Array {
  const [first, last] = [SPEC_FIELD[from], SPEC_FIELD[to]];
  let start = 0;
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const fieldNumber = Math.floor(tag.value / 8);
    if (fieldNumber > last) break;
    const value = varintAt(bytes, tag.end);
    position = (tag.value & 7) === BYTES ? value.end + value.value : value.end;
    if (fieldNumber < first) start = position;
  }
  return Buffer.concat([bytes.slice(0, start), bytes.slice(position)]);
}

export const VARINT = 0;
export const BYTES = 2;

type Varint = { readonly value: number; readonly end: number };

const VARINT_BYTES_MAX = 8;

/** Reads up to 53 bits. A longer varint cannot occur in a spec, and ends the scan. */
export function varintAt(bytes: Uint8Array, start: number): Varint {
  let value = 0;
  let scale = 1;
  let end = start;
  for (; end < bytes.length && end - start < VARINT_BYTES_MAX; end++) {
    const byte = bytes[end] ?? 0;
    value += (byte & 0x7f) * scale;
    scale *= 0x80;
    if (byte < 0x80) return { value, end: end + 1 };
  }
  return { value: 0, end: bytes.length };
}

/** Whether the string that follows its `length` is this ASCII word. */
export function isWordAt(bytes: Uint8Array, length: Varint, word: string): boolean {
  if (length.value !== word.length) return false;
  for (let i = 0; i < word.length; i++) {
    if (bytes[length.end + i] !== word.charCodeAt(i)) return false;
  }
  return true;
}
