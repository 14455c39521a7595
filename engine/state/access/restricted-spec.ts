import {
  LESSER_LABEL,
  lesser,
  RESTRICTED_LABEL,
  RESTRICTED_VALUE,
  restricted,
} from "../../model/jobs/restricted.ts";
import { decodeSpec, encodeSpec } from "../jobs/spec-codec.ts";
import { labelOf } from "../jobs/spec-texts.ts";

/** Each includes the one before it. */
const MARKS = ["none", "restricted", "lesser"] as const;
export type Mark = (typeof MARKS)[number];

const KEY = new TextEncoder().encode(RESTRICTED_LABEL);
const LESSER_KEY = new TextEncoder().encode(LESSER_LABEL);

/** The jobs of a batch usually share one array of bytes. */
const marked = {
  restricted: new WeakMap<Uint8Array, Uint8Array>(),
  lesser: new WeakMap<Uint8Array, Uint8Array>(),
};

export const isRestrictedSpec = (bytes: Uint8Array): boolean =>
  labelOf(bytes, KEY) === RESTRICTED_VALUE;

export function markOf(bytes: Uint8Array): Mark {
  if (!isRestrictedSpec(bytes)) return "none";
  return labelOf(bytes, LESSER_KEY) === RESTRICTED_VALUE ? "lesser" : "restricted";
}

export const strongestMark = (marks: readonly Mark[]): Mark =>
  MARKS.findLast((mark) => marks.includes(mark)) ?? "none";

/** Canonical bytes with at least that mark. An invalid spec never runs and is returned unchanged. */
export function markSpec(bytes: Uint8Array, mark: Mark): Uint8Array {
  if (mark === "none" || MARKS.indexOf(markOf(bytes)) >= MARKS.indexOf(mark)) return bytes;
  return marked[mark].getOrInsertComputed(bytes, () => {
    const spec = decodeSpec(bytes);
    return spec.ok ? encodeSpec((mark === "lesser" ? lesser : restricted)(spec.value)) : bytes;
  });
}
