import { idFromKey, KEY_LENGTH_MAX } from "../../documents/jobs/id-from-key.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { type JobId, mintJobId } from "../../model/ids.ts";
import { authorOf } from "../pipeline/caller.ts";
import type { WebCaller } from "./identify.ts";
import { invalid } from "./input.ts";
import type { WebDeps } from "./web-deps.ts";

/**
 * The id of the object that a request creates: derived from its `Idempotency-Key`, or random.
 * `part` distinguishes several objects created with one key.
 */
export function chosenId(
  { request, caller, deps, keyScope }: ChoosingCall,
  part: string,
): Result<JobId, NlError> {
  const key = request.headers.get("idempotency-key");
  if (key === null) return ok(mintJobId((n) => deps.platform.random.below(n)));
  if (key === "" || key.length > KEY_LENGTH_MAX) {
    return err(invalid(`Idempotency-Key: must be 1 to ${KEY_LENGTH_MAX} characters`));
  }
  return ok(idFromKey(authorOf(caller.principal), key + (keyScope ?? part)));
}

type ChoosingCall = {
  readonly request: Request;
  readonly caller: WebCaller;
  readonly deps: WebDeps;
  readonly keyScope?: string;
};
