import { Metadata, type StatusObject } from "@grpc/grpc-js";
import { Failure } from "../../../proto/gen/nl/v1/jobs.ts";
import { ERROR_CODES, type NlError, nlError } from "../../model/error-code.ts";

/** The trailer that carries a refusal in full; the gRPC status alone is only its kind. */
const FAILURE_TRAILER = "nl-failure-bin";

/**
 * A reason may repeat what the caller wrote. It travels in headers, and too many of them end the
 * connection with all the other calls on it.
 */
const SENTENCE_LENGTH_MAX = 1_000;

export function statusOf(error: NlError): StatusObject {
  const message = short(error.message);
  const failure = { ...error, message, hint: short(error.hint) };
  const metadata = new Metadata();
  metadata.set(FAILURE_TRAILER, Buffer.from(Failure.encode(failure).finish()));
  return { code: ERROR_CODES[error.code].grpc, details: message, metadata };
}

/** Never with half a character at its end: grpc-js throws at that. */
function short(text: string): string {
  const isShort = text.length <= SENTENCE_LENGTH_MAX;
  return (isShort ? text : `${text.slice(0, SENTENCE_LENGTH_MAX)}…`).toWellFormed();
}

/** What a caller is told of a bug: nothing that is only for those who can repair it. */
export const internalError = (): NlError =>
  nlError(
    "internal",
    "nl made a mistake while answering",
    "please report it: the node's log says more",
  );
