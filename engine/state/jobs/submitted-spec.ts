import { isListedAtStart, withoutItems } from "../../model/job-fields/items-from.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { encodeSpec } from "./spec-codec.ts";
import { specOf } from "./spec-of.ts";
import { hasField, numberIn, withoutFields } from "./spec-wire-fields.ts";

/**
 * The bytes that were submitted, by which a repeated submission is recognized. They differ from the
 * stored spec once `fan-out` has added items or the memory has grown, and lack the facts of the caller.
 */
export function submittedSpec(record: SpecRecord): Uint8Array {
  const isArray = record.valuesOf("array").length > 0;
  if (!isArray && !record.hasMemoryMax) return withoutCaller(record.bytes);
  const stored = specOf(record);
  const submitted = beforeFanOut(beforeGrowth(stored));
  return withoutCaller(submitted === stored ? record.bytes : encodeSpec(submitted));
}

/** A submission can be repeated from another shell, with another environment and input. */
export function withoutCaller(bytes: Uint8Array): Uint8Array {
  const rest = withoutCallerEnv(bytes);
  return numberIn(rest, "lacksInput") === 0 ? rest : withoutFields(rest, "lacksInput");
}

/** Returns the same bytes if they have none. */
export const withoutCallerEnv = (bytes: Uint8Array): Uint8Array =>
  hasField(bytes, "callerEnv") ? withoutFields(bytes, "callerEnv") : bytes;

/** A partial rerun was submitted with its items. */
function beforeFanOut(spec: JobSpec): JobSpec {
  const { array } = spec;
  if (array === null || !isListedAtStart(array) || array.only.length > 0) return spec;
  return { ...spec, array: withoutItems(array) };
}

export function beforeGrowth(spec: JobSpec): JobSpec {
  if (spec.submittedMemoryBytes === 0) return spec;
  const resources = { ...spec.resources, memoryBytes: spec.submittedMemoryBytes };
  return { ...spec, resources, submittedMemoryBytes: 0 };
}
