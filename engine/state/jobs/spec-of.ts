import { InvariantError } from "../../lib/assert.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { SpecCache } from "./spec-cache.ts";
import { decodeSpec } from "./spec-codec.ts";

const decoded = new SpecCache<JobSpec>();

/** The decoded spec of a record, cached. */
export function specOf(record: SpecRecord): JobSpec {
  const known = decoded.get(record);
  if (known !== undefined) return known;
  // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
  const result = decodeSpec(new Uint8Array(record.bytes));
  if (!result.ok) throw new InvariantError(`spec ${record.hash} in the state: ${result.error}`);
  decoded.add(record, result.value);
  return result.value;
}
