import { type ServiceError, status } from "@grpc/grpc-js";
import { Failure } from "../../../proto/gen/nl/v1/jobs.ts";
import { orNull } from "../../lib/result.ts";
import { fromFailure, type NlError, nlError } from "../../model/error-code.ts";

const FAILURE_TRAILER = "nl-failure-bin";

/** Interprets a failed call between nodes; `subject` describes the request and its target. */
export function errorOfCall(error: ServiceError, subject: string): NlError {
  const [trailer] = error.metadata?.get(FAILURE_TRAILER) ?? [];
  if (Buffer.isBuffer(trailer))
    return orNull(() => fromFailure(Failure.decode(trailer))) ?? broken(subject);
  switch (error.code) {
    case status.RESOURCE_EXHAUSTED:
      return nlError("too_large", `${subject}: the message is too large`, "send a smaller request");
    case status.UNAUTHENTICATED:
    case status.PERMISSION_DENIED:
      return nlError("forbidden", `${subject}: refused`, "the nodes must share one CA");
    case status.UNIMPLEMENTED:
      return nlError("refused", `${subject}: not supported by that node`, "upgrade that node");
    default:
      return broken(subject);
  }
}

/** Nothing shows that the node is down, so the call is worth repeating. */
export const slowNode = (nodeId: string): NlError =>
  nlError("overloaded", `node ${nodeId} is slow to respond`, "try again", 1_000);

/** The call may have taken effect before the connection broke. */
const broken = (subject: string): NlError =>
  nlError(
    "indefinite",
    `${subject}: the connection was lost before the response, so the request may still take effect`,
    "check by ID, or retry with the same ID, which is safe",
    100,
  );
