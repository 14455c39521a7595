import { InvariantError } from "../../lib/assert.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { SpecRecord } from "../cluster-state.ts";
import { decodeSpec } from "./spec-codec.ts";

const DECODED_MAX = 2048;

/** A FIFO cache. It is bounded because a decoded spec is ten times the size of its bytes. */
const decoded = new Map<SpecRecord, JobSpec>();

/** The decoded spec of a record, cached. */
export function specOf(record: SpecRecord): JobSpec {
  const known = decoded.get(record);
  if (known !== undefined) return known;
  // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
  const result = decodeSpec(new Uint8Array(record.bytes));
  if (!result.ok) throw new InvariantError(`spec ${record.hash} in the state: ${result.error}`);
  if (decoded.size >= DECODED_MAX) {
    for (const oldest of decoded.keys()) {
      decoded.delete(oldest);
      break;
    }
  }
  decoded.set(record, result.value);
  return result.value;
}
