import type { JobId } from "../../model/ids.ts";
import type { Job } from "../../state/cluster-state.ts";
import { BYTES, SPEC_FIELD, varintAt } from "../../state/jobs/spec-wire-fields.ts";

/** Reads texts from the specs of all stored jobs. Copying and decoding each would triple a scan. */

const NAME_TAG = (SPEC_FIELD.name << 3) | BYTES;
const AFTER_TAG = (SPEC_FIELD.after << 3) | BYTES;
const CACHE_SLOTS = 4_096;

type Cached = { readonly bytes: Uint8Array; readonly name: string };

/** A name replaces the one in the slot of its hash. */
const names = new Array<Cached | undefined>(CACHE_SLOTS);
const decoder = new TextDecoder();

/** The name is the first field of a spec. */
export function jobName({ spec: { bytes } }: Job): string {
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
export function dependencyIds({ spec: { bytes } }: Job): JobId[] {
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
