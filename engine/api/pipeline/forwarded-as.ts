import type { ForwardedCall } from "../../platform/leader-link.ts";
import { formatPrincipal } from "../../security/identity.ts";
import { formatPresented } from "../../security/presented-credential.ts";
import type { Caller } from "./caller.ts";

/** The caller as presented to this node. The target node authorizes them from its own state. */
export function forwardedAs({
  principal,
  credential,
}: Caller): Pick<ForwardedCall, "principal" | "credential"> {
  if (principal.kind === "node" || credential === null) {
    return { principal: formatPrincipal(principal), credential: null };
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
