import { withoutItems } from "../../model/job-fields/items-from.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { encodeSpec } from "./spec-codec.ts";
import { specOf } from "./spec-of.ts";
import { fieldsOf, SPEC_FIELD } from "./spec-wire-fields.ts";

/**
 * The bytes that were submitted, by which a repeated submission is recognized. They differ from the
 * stored spec once `fan-out` has added items. A partial rerun was submitted with its items.
 */
export function submittedSpec(record: SpecRecord): Uint8Array {
  if (fieldsOf(record.bytes, SPEC_FIELD.array).length === 0) return record.bytes;
  const spec = specOf(record);
  const { array } = spec;
  if (array?.itemsFrom === undefined || array.only.length > 0) return record.bytes;
  return encodeSpec({ ...spec, array: withoutItems(array) });
}
