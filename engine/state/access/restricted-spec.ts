import { RESTRICTED_LABEL, RESTRICTED_VALUE, restricted } from "../../model/restricted.ts";
import { decodeSpec, encodeSpec } from "../jobs/spec-codec.ts";
import { labelOf } from "../quotas/project-of.ts";

const KEY = new TextEncoder().encode(RESTRICTED_LABEL);

/** The jobs of a batch usually share one array of bytes. */
const marked = new WeakMap<Uint8Array, Uint8Array>();

export const isRestrictedSpec = (bytes: Uint8Array): boolean =>
  labelOf(bytes, KEY) === RESTRICTED_VALUE;

/**
 * Canonical bytes with the restricted mark. An invalid spec never runs and is returned unchanged.
 */
export function restrictSpec(bytes: Uint8Array): Uint8Array {
  if (isRestrictedSpec(bytes)) return bytes;
  const known = marked.get(bytes);
  if (known !== undefined) return known;
  const spec = decodeSpec(bytes);
  if (!spec.ok) return bytes;
  const encoded = encodeSpec(restricted(spec.value));
  marked.set(bytes, encoded);
  return encoded;
}
