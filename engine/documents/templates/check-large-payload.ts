import { ok, orNull, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { type JobSpec, SPEC_FILES_BYTES_MAX } from "../../model/job-spec.ts";
import { variableOf } from "./placeholder.ts";

/** A large payload is uploaded after rendering, so defaults would replace the parameters in it. */
export function checkLargePayload(
  payload: Uint8Array,
  { env }: JobSpec,
  given: Readonly<Record<string, string>>,
): Result<null, NlError> {
  const isParameter = (name: string): boolean => Object.hasOwn(env, variableOf(name));
  // Most large payloads are data, which the first field shows without parsing them.
  const head = new TextDecoder().decode(payload.subarray(0, SPEC_FILES_BYTES_MAX));
  if (!isParameter(/^\s*\{\s*"([^"]*)"/.exec(head)?.[1] ?? "")) return ok(null);
  const names = orNull(() => Object.keys(JSON.parse(new TextDecoder().decode(payload)))) ?? [];
  const lost = names.filter((name) => !Object.hasOwn(given, name));
  if (lost.length === 0 || !names.every(isParameter)) return ok(null);
  const message = `a payload over 64 KiB cannot set parameters (${lost.join(", ")})`;
  return failWith("too_large", message, "pass them separately, as with -p NAME=VALUE");
}
