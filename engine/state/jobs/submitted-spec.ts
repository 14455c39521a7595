import { isListedAtStart, withoutItems } from "../../model/job-fields/items-from.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { encodeSpec } from "./spec-codec.ts";
import { specOf } from "./spec-of.ts";
import { SPEC_FIELD, wireFields } from "./spec-wire-fields.ts";

/**
 * The bytes that were submitted, by which a repeated submission is recognized. They differ from the
 * stored spec once `fan-out` has added items or the memory has grown.
 */
export function submittedSpec(record: SpecRecord): Uint8Array {
  const isArray = wireFields(record.bytes, SPEC_FIELD.array).length > 0;
  if (!isArray && !record.hasMemoryMax) return record.bytes;
  const stored = specOf(record);
  const submitted = beforeFanOut(beforeGrowth(stored));
  return submitted === stored ? record.bytes : encodeSpec(submitted);
}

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
