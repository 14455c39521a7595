import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { BASE32, type JobId } from "../../model/ids.ts";

/** nomad-lite clients identify jobs by UUID. 60 bits of it are the job id; the rest is constant. */
const REST = "80006e6c00000000";
const BITS_A_LETTER = 5n;
const HEX_DIGITS = 15;
const VERSION = "4";

export const UUID = /^(?:[0-9a-f]{32}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i;

export function uuidOf(id: string): string {
  let bits = 0n;
  for (const letter of id) bits = (bits << BITS_A_LETTER) | BigInt(BASE32.indexOf(letter));
  const hex = bits.toString(16).padStart(HEX_DIGITS, "0");
  const all = `${hex.slice(0, 12)}${VERSION}${hex.slice(12)}${REST}`;
  return all.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** A UUID that cannot belong to a job of this cluster is reported as not found. */
export function jobIdOf(uuid: string): Result<JobId, NlError> {
  if (!UUID.test(uuid)) {
    return failWith(
      "invalid_argument",
      "job_id: must be a UUID",
      "use the id returned when the job was submitted",
    );
  }
  const all = uuid.replaceAll("-", "").toLowerCase();
  const hex = all.slice(0, 12) + all.slice(13, 16);
  if (all !== hex.slice(0, 12) + VERSION + hex.slice(12) + REST) return err(unknown(uuid));
  let bits = BigInt(`0x${hex}`);
  let id = "";
  for (let at = 0; at < 12; at++) {
    id = `${BASE32[Number(bits & 31n)]}${id}`;
    bits >>= BITS_A_LETTER;
  }
  return ok(id as JobId);
}

const unknown = (uuid: string): NlError => nlError("not_found", `job ${uuid} not found`);
