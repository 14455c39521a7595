import { Metadata, type ServiceError, status } from "@grpc/grpc-js";
import { Failure } from "../../proto/gen/nl/v1/jobs.ts";
import { orNull } from "../lib/result.ts";
import { type ErrorCode, fromFailure, type NlError, nlError } from "../model/error-code.ts";

const FAILURE_TRAILER = "nl-failure-bin";
const SERVERS_TRAILER = "nl-servers-bin";
const BRIEF_TRAILER = "nl-brief";

/**
 * Why a call failed. `told` is true if the server reported the error in the trailer. Otherwise the
 * error is derived from the gRPC status, which may come from the connection, a proxy or a failing
 * node.
 */
export type CallError = { readonly error: NlError; readonly told: boolean };

export function callError(failure: ServiceError, address: string): CallError {
  const [trailer] =
    failure.metadata instanceof Metadata ? failure.metadata.get(FAILURE_TRAILER) : [];
  // Without a valid trailer, the gRPC status decides.
  const serverError = Buffer.isBuffer(trailer)
    ? orNull(() => fromFailure(Failure.decode(trailer)))
    : null;
  if (serverError === null) return { error: bareError(failure, address), told: false };
  const servers = failure.metadata.get(SERVERS_TRAILER)[0]?.toString().split(" ");
  const isBrief = failure.metadata.get(BRIEF_TRAILER).length > 0;
  const error = { ...serverError, ...(servers && { servers }), ...(isBrief && { isBrief }) };
  return { error, told: true };
}

/** Converts the per-job failure in a batch or stream response. */
export const outcomeError = (failure: Failure): NlError => fromFailure(failure);

function bareError(failure: ServiceError, address: string): NlError {
  switch (failure.code) {
    case status.RESOURCE_EXHAUSTED:
      return nlError(
        "too_large",
        `${address} rejected the message as too large`,
        "send a smaller request",
      );
    case status.INVALID_ARGUMENT:
      return nlError(
        "invalid_argument",
        `${address} cannot decode the request`,
        "compare the client and server versions: nl version",
      );
    case status.UNAUTHENTICATED:
    case status.PERMISSION_DENIED:
      return nlError(
        "forbidden",
        `${address} denied the request: ${failure.details}`,
        "nl help authentication",
      );
    case status.UNIMPLEMENTED:
      return nlError(
        "refused",
        `${address} runs an older nl that does not support this call`,
        "upgrade that node: nl help upgrades",
      );
    case status.DEADLINE_EXCEEDED:
      return mayHappen(`${address} did not respond in time`);
    default:
      return mayHappen(`the connection to ${address} was lost before the response arrived`);
  }
}

const mayHappen = (what: string): NlError =>
  nlError(
    "indefinite",
    `${what}: it may still take effect`,
    "look it up by id, or retry with the same id, which is safe",
  );

/** No node could be reached, so the call had no effect. `why` is the last connection error. */
export const unreachable = (addresses: readonly string[], why: string): NlError =>
  nlError(
    "unreachable",
    `cannot reach any node at ${addresses.join(", ")}${why === "" ? "" : ` (${why})`}`,
    "if the cluster is not running, its owner must start it; to try other nodes, use --addr (with --context NAME, if you use one)",
  );

/** Errors that prove that the call had no effect, so it can be retried on any node. */
const HAD_NO_EFFECT: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "no_leader",
  "unreachable",
  "draining",
  "overloaded",
]);

export const hadNoEffect = (error: NlError): boolean => HAD_NO_EFFECT.has(error.code);

/**
 * If the last try had no effect but an earlier one may have (`doubt`), reports the earlier error
 * (S11).
 */
export const withDoubt = (doubt: NlError | null, final: NlError): NlError =>
  doubt !== null && (hadNoEffect(final) || final.code === "low_disk") ? doubt : final;

/** Whether a retry could succeed. The caller must also check that retrying is safe. */
export const mayPass = (error: NlError): boolean =>
  hadNoEffect(error) || error.code === "indefinite";
