import { isIP } from "node:net";
import type { ServerUnaryCall } from "@grpc/grpc-js";
import { hostOf } from "../../lib/network/host-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { parseTraceParent, TRACE_HEADER } from "../../model/jobs/trace-ids.ts";
import type { Clock } from "../../platform/clock.ts";
import { type IdentityError, identifyCaller, type Principal } from "../../security/identity.ts";
import { presentedCertificate } from "../../security/presented-credential.ts";
import type { AnonymousDenial, Caller } from "../pipeline/caller.ts";

/** The default and maximum deadlines of a call. */
const DEADLINE_MILLIS_DEFAULT = 30_000;
const DEADLINE_MILLIS_MAX = 10 * 60_000;

type AnyCall = Pick<
  ServerUnaryCall<unknown, unknown>,
  "getAuthContext" | "getDeadline" | "getPath" | "getPeer" | "metadata"
>;

export type IdentifyingNode = {
  readonly clusterId: string;
  readonly clock: Clock;
  /** The identity of every caller on a port without client certificates. */
  readonly defaultPrincipal?: Principal;
  readonly onDenied: (denial: AnonymousDenial) => void;
};

/** The caller's identity, from the certificate that TLS verified, and the call's deadline. */
export function callerOf(call: AnyCall, node: IdentifyingNode): Result<Caller, NlError> {
  const identified = identityOf(call, node);
  if (!identified.ok) {
    // TLS admits no client without a certificate, so that one has closed its connection since.
    const hasLeft = call.getAuthContext().sslPeerCertificate === undefined;
    return hasLeft ? identified : denyCall(call, node, identified.error);
  }
  const traceId = sentTraceId(call);
  const deadlineMillis = node.clock.monotonicMillis() + timeoutOf(call, node.clock);
  const source = identified.value.principal.kind === "node" ? sourceOf(call) : undefined;
  const context = { deadlineMillis, signal: null, forwarded: false, traceId, source };
  return ok({ ...identified.value, ...context });
}

/** A listener on `::` sees an IPv4 caller as `::ffff:10.0.0.2`. */
function sourceOf(call: AnyCall): string | undefined {
  const host = hostOf(call.getPeer()).replace(/^::ffff:(?=.*\.)/, "");
  return isIP(host) === 0 ? undefined : host;
}

/** Reports a call whose credential was rejected, and returns its error. */
export function denyCall(
  call: AnyCall,
  { onDenied }: IdentifyingNode,
  error: NlError,
): Result<never, NlError> {
  onDenied({ path: call.getPath(), code: error.code, traceId: sentTraceId(call) });
  return err(error);
}

const sentTraceId = ({ metadata }: AnyCall): string | undefined =>
  parseTraceParent(metadata.get(TRACE_HEADER)[0]?.toString())?.traceId;

function identityOf(
  call: AnyCall,
  { defaultPrincipal, clusterId }: IdentifyingNode,
): Result<Pick<Caller, "principal" | "credential">, NlError> {
  if (defaultPrincipal !== undefined) return ok({ principal: defaultPrincipal, credential: null });
  const auth = call.getAuthContext();
  const identified = identifyCaller(auth, clusterId);
  if (!identified.ok) return err(notIdentified(identified.error));
  const principal = identified.value;
  const raw = auth.sslPeerCertificate?.raw;
  const isUser = principal.kind === "user" && raw !== undefined;
  return ok({ principal, credential: isUser ? presentedCertificate(raw, principal.role) : null });
}

function timeoutOf(call: AnyCall, clock: Clock): number {
  const deadline = call.getDeadline();
  const at = typeof deadline === "number" ? deadline : deadline.getTime();
  if (!Number.isFinite(at)) return DEADLINE_MILLIS_DEFAULT;
  return Math.min(Math.max(at - clock.now(), 0), DEADLINE_MILLIS_MAX);
}

function notIdentified(error: IdentityError): NlError {
  const hint = "use a certificate of this cluster: nl certs init, or --cert and --key";
  switch (error.kind) {
    case "no-certificate":
      return nlError("unauthenticated", "the client presented no certificate", hint);
    case "malformed-certificate":
    case "not-an-identity":
      return nlError(
        "unauthenticated",
        `the certificate has no valid identity: ${error.detail}`,
        hint,
      );
    case "other-cluster":
      return nlError("unauthenticated", "the certificate belongs to another cluster", hint);
  }
}
