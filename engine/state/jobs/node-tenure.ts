import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { SPEC_FIELD } from "./spec-field-numbers.ts";
import { isWordAt, VARINT, varintAt } from "./spec-wire-fields.ts";

/**
 * How long a job needs its node to stay in the cluster. `timeout` may be the cluster's default,
 * which a stored spec does not show; `explicit-timeout` is not.
 */
export type Tenure =
  | { readonly kind: "on-lost" | "lost-after" }
  | { readonly kind: "timeout" | "explicit-timeout"; readonly millis: number };

/** Half the time after which a lost temporary worker is removed. */
export const TEMPORARY_LOST_AFTER_MILLIS_MAX = 30 * 60_000;

/** In `explicit`, and in `given_limits`. */
const TIMEOUT_NAMES = ["timeout", "timeoutMillis"];

/** Null if any node will do. Scans the bytes in place, because it runs for every submitted spec. */
export function readTenure(bytes: Uint8Array): Tenure | null {
  let millis = 0;
  let isExplicit = false;
  for (let position = 0; position < bytes.length;) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    switch (tag.value >>> 3) {
      case SPEC_FIELD.timeoutMillis:
        millis = value.value;
        break;
      case SPEC_FIELD.onLost:
        if (isWordAt(bytes, value, "wait")) return { kind: "on-lost" };
        break;
      case SPEC_FIELD.givenLimits:
      case SPEC_FIELD.explicit:
        isExplicit ||= TIMEOUT_NAMES.some((name) => isWordAt(bytes, value, name));
        break;
      case SPEC_FIELD.lostAfterMillis:
        if (value.value > TEMPORARY_LOST_AFTER_MILLIS_MAX) return { kind: "lost-after" };
        break;
    }
    position = (tag.value & 7) === VARINT ? value.end : value.end + value.value;
  }
  return timeoutTenure(millis, isExplicit);
}

function timeoutTenure(millis: number, isExplicit: boolean): Tenure | null {
  if (isExplicit) return { kind: "explicit-timeout", millis };
  return millis === SPEC_DEFAULTS.timeoutMillis ? null : { kind: "timeout", millis };
}
