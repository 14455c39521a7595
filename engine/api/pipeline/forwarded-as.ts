import type { ForwardedCall } from "../../platform/leader-link.ts";
import { formatPrincipal } from "../../security/identity.ts";
import { formatPresented } from "../../security/presented-credential.ts";
import type { Caller } from "./caller.ts";

/** The caller as presented to this node. The target node authorizes them from its own state. */
export function forwardedAs({
  principal,
  shown,
}: Caller): Pick<ForwardedCall, "principal" | "shown"> {
  if (principal.kind === "node" || shown === null) {
    return { principal: formatPrincipal(principal), shown: null };
  }
  return {
    principal: formatPrincipal({ ...principal, role: shown.role }),
    shown: {
      text: formatPresented(shown),
      until: shown.expiresAt,
      endsWith: shown.endsWith ?? "",
      maxRole: shown.maxRole,
    },
  };
}
