import { BYTES, SPEC_FIELD, VARINT, varintAt } from "../jobs/spec-wire-fields.ts";
import { PROJECT_LABEL } from "./quota.ts";

const KEY = new TextEncoder().encode(PROJECT_LABEL);

/** `project=NAME`, when canonical spec bytes have this label; else empty. */
export function projectOf(spec: Uint8Array): string {
  const name = labelOf(spec, KEY);
  return name === null ? "" : `${PROJECT_LABEL}=${name}`;
}

/**
 * The value of a label in canonical spec bytes, or null. Reads in place: a subarray would attach an
 * ArrayBuffer to the bytes for as long as the spec is stored.
 */
export function labelOf(spec: Uint8Array, key: Uint8Array): string | null {
  let position = 0;
  while (position < spec.length) {
    const tag = varintAt(spec, position);
    const value = varintAt(spec, tag.end);
    const field = Math.floor(tag.value / 8);
    const isBytes = (tag.value & 7) === BYTES;
    if (field > SPEC_FIELD.labels || !(isBytes || (tag.value & 7) === VARINT)) return null;
    position = isBytes ? value.end + value.value : value.end;
    if (field !== SPEC_FIELD.labels) continue;
    const found = valueIn(spec, key, value.end, position);
    if (found !== null) return found;
  }
  return null;
}

/** A label is a name and a value, each after a tag and a length. Null if the name differs. */
function valueIn(spec: Uint8Array, name: Uint8Array, start: number, end: number): string | null {
  const key = varintAt(spec, start + 1);
  if (key.value !== name.length || !name.every((byte, i) => spec[key.end + i] === byte))
    return null;
  const after = key.end + key.value;
  if (after >= end) return "";
  const value = varintAt(spec, after + 1);
  return new TextDecoder().decode(
    Uint8Array.from({ length: value.value }, (_, i) => spec[value.end + i] ?? 0),
  );
}
