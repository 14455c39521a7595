import { ForwardRequest, ForwardResponse } from "../../../proto/gen/nl/v1/forward.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { ok, orNull, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ForwardedCall } from "../../platform/leader-link.ts";
import { formatPrincipal, parsePrincipal } from "../../security/identity.ts";
import {
  formatPresented,
  parseMaxRole,
  parsePresented,
} from "../../security/presented-credential.ts";
import type { Caller } from "./caller.ts";

/** The caller as presented to this node. The target node authorizes them from its own state. */
export function forwardedAs({
  principal,
  credential,
  source,
}: Caller): Pick<ForwardedCall, "principal" | "credential" | "source"> {
  if (principal.kind === "node" || credential === null) {
    return { principal: formatPrincipal(principal), credential: null, source };
  }
  return {
    principal: formatPrincipal({ ...principal, role: credential.role }),
    credential: {
      text: formatPresented(credential),
      until: credential.expiresAt,
      endsWith: credential.endsWith ?? "",
      maxRole: credential.maxRole,
    },
  };
}

/** Runs a forwarded call as its original principal. It is authorized again, but not forwarded. */
export async function answerForwarded(
  call: (path: string, caller: Caller, bytes: Buffer) => Promise<Result<Uint8Array, NlError>>,
  hop: Caller,
  bytes: Buffer,
): Promise<Result<Uint8Array, NlError>> {
  const request = orNull(() => ForwardRequest.decode(bytes));
  const original = request && callerIn(request);
  if (request === null || original === null) {
    return failWith("invalid_argument", "a forwarded call must specify the caller and the method");
  }
  const caller = { ...hop, ...original, source: request.source, forwarded: true };
  const answer = await call(request.method, caller, asBuffer(request.request));
  if (!answer.ok) return answer;
  return ok(ForwardResponse.encode({ response: answer.value }).finish());
}

/** A node and a user on an unauthenticated port have no credential. One that is sent must be parsed: it may be revoked. */
function callerIn(request: ForwardRequest): Pick<Caller, "principal" | "credential"> | null {
  const principal = parsePrincipal(request.principal);
  if (principal === null) return null;
  if (principal.kind === "node" || request.shown === "") return { principal, credential: null };
  const parsed = parsePresented(request.shown, principal.role, request.shownUntil as UnixMillis);
  if (parsed === null) return null;
  const credential = { ...parsed, maxRole: parseMaxRole(request.shownMaxRole) };
  const { shownEndsWith: endsWith } = request;
  return { principal, credential: endsWith === "" ? credential : { ...credential, endsWith } };
}
