import type { JobId } from "../../model/ids.ts";
import { SPEC_FIELD } from "./spec-field-numbers.ts";
import { BYTES, VARINT, varintAt } from "./spec-wire-fields.ts";

/** Reads texts from the specs of all stored jobs. Copying and decoding each would triple a scan. */

const NAME_TAG = (SPEC_FIELD.name << 3) | BYTES;
const AFTER_TAG = (SPEC_FIELD.after << 3) | BYTES;
const CACHE_SLOTS = 4_096;

type Cached = { readonly bytes: Uint8Array; readonly name: string };

/** A name replaces the one in the slot of its hash. */
const names = new Array<Cached | undefined>(CACHE_SLOTS);
const decoder = new TextDecoder();

/** The name is the first field of a spec. */
export function nameIn(bytes: Uint8Array): string {
  if (bytes[0] !== NAME_TAG) return "";
  const { value: length, end: start } = varintAt(bytes, 1);
  let hash = 0;
  for (let i = 0; i < length; i++) hash = (Math.imul(hash, 31) + (bytes[start + i] ?? 0)) | 0;
  const slot = hash & (CACHE_SLOTS - 1);
  const known = names[slot];
  if (known?.bytes.length === length && isAt(bytes, start, known.bytes)) return known.name;
  const own = bytes.slice(start, start + length);
  const name = decoder.decode(own);
  names[slot] = { bytes: own, name };
  return name;
}

function isAt(bytes: Uint8Array, start: number, part: Uint8Array): boolean {
  for (let i = 0; i < part.length; i++) if (bytes[start + i] !== part[i]) return false;
  return true;
}

/** The jobs in `after`. The id is the first field of a dependency, and is ASCII. */
export function dependenciesIn(bytes: Uint8Array): JobId[] {
  const ids: JobId[] = [];
  for (let position = 0; position < bytes.length;) {
    const tag = varintAt(bytes, position);
    if (tag.value > AFTER_TAG) break;
    const field = varintAt(bytes, tag.end);
    position = (tag.value & 7) === BYTES ? field.end + field.value : field.end;
    if (tag.value !== AFTER_TAG) continue;
    const { value: length, end: start } = varintAt(bytes, field.end + 1);
    const codes: number[] = [];
    for (let i = 0; i < length; i++) codes.push(bytes[start + i] ?? 0);
    ids.push(String.fromCharCode(...codes) as JobId);
  }
  return ids;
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
