import { JobSpec as WireSpec } from "../../../proto/gen/nl/v1/spec.ts";
import { err, orNull, type Result } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specFromMessage, specToMessage } from "../../model/wire/spec-message.ts";
import { BYTES, SPEC_FIELD, VARINT, varintAt } from "./spec-wire-fields.ts";

/** The canonical bytes of a spec: maps are written in key order, so equal specs give equal bytes. */
export function encodeSpec(spec: JobSpec): Uint8Array {
  const message = specToMessage(spec);
  const { env, labels } = message;
  return WireSpec.encode({ ...message, env: sorted(env), labels: sorted(labels) }).finish();
}

/** The error is one sentence. Decoding is not validation: `engine/documents` has the schema. */
export function decodeSpec(bytes: Uint8Array): Result<JobSpec, string> {
  const wire = orNull(() => WireSpec.decode(bytes));
  return wire === null ? err("the spec's bytes are not a JobSpec message") : specFromMessage(wire);
}

/**
 * Reads only one numeric field, because decoding the whole spec would cost more than the rest of apply.
 * Scans the bytes in place: a reader object would attach an ArrayBuffer to them, which costs 100 B for
 * as long as the job is kept. Returns 0 if the bytes are not a spec.
 */
export function numberIn(bytes: Uint8Array, field: number): number {
  let position = 0;
  while (position < bytes.length) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    if (tag.value === field << 3) return value.value;
    const wireType = tag.value & 7;
    if (wireType === VARINT) position = value.end;
    else if (wireType === BYTES) position = value.end + value.value;
    else return 0;
  }
  return 0;
}

export const specPriority = (bytes: Uint8Array): number => numberIn(bytes, SPEC_FIELD.priority);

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

function sorted(map: Readonly<Record<string, string>>): Record<string, string> {
  const copy: Record<string, string> = {};
  for (const key of Object.keys(map).sort()) copy[key] = map[key] ?? "";
  return copy;
}
