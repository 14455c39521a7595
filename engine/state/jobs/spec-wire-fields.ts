/**
 * Copies of the texts and messages in a field of canonical spec bytes, whose fields are in the order of
 * their numbers: for whoever looks at one field of thousands of specs.
 */
export function fieldsOf(bytes: Uint8Array, number: number): readonly Uint8Array[] {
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

export const VARINT = 0;
export const BYTES = 2;

type Varint = { readonly value: number; readonly end: number };

const VARINT_BYTES_MAX = 8;

/** Up to 53 bits; what is longer is no value of a spec, and ends the reading. */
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
