import { Metadata, type StatusObject } from "@grpc/grpc-js";
import { Failure } from "../../../proto/gen/nl/v1/jobs.ts";
import { ERROR_CODES, type NlError, nlError } from "../../model/error-code.ts";

/** The trailer that carries the full error. The gRPC status gives only its category. */
const FAILURE_TRAILER = "nl-failure-bin";
const SERVERS_TRAILER = "nl-servers-bin";
const BRIEF_TRAILER = "nl-brief";

/**
 * An error message may echo the caller's input. It is sent in headers, and oversized headers close
 * the connection along with all other calls on it.
 */
const SENTENCE_LENGTH_MAX = 1_000;

export function toGrpcStatus(error: NlError): StatusObject {
  const message = short(error.message);
  const failure = { ...error, message, hint: short(error.hint) };
  const metadata = new Metadata();
  metadata.set(FAILURE_TRAILER, Buffer.from(Failure.encode(failure).finish()));
  if (error.servers?.length) metadata.set(SERVERS_TRAILER, Buffer.from(error.servers.join(" ")));
  if (error.isBrief) metadata.set(BRIEF_TRAILER, "true");
  return { code: ERROR_CODES[error.code].grpc, details: message, metadata };
}

/** Never cuts a surrogate pair, which would make grpc-js throw. */
function short(text: string): string {
  const isShort = text.length <= SENTENCE_LENGTH_MAX;
  return (isShort ? text : `${text.slice(0, SENTENCE_LENGTH_MAX)}…`).toWellFormed();
}

/** The error that a caller gets for a bug. Details go only to the node's log. */
export const internalError = (): NlError =>
  nlError(
    "internal",
    "internal error while handling the request",
    "please report this bug; the node's log has the details",
  );
