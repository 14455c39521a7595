import type { ForwardedCall } from "../../platform/leader-link.ts";
import { formatPrincipal } from "../../security/identity.ts";
import { formatPresented } from "../../security/presented-credential.ts";
import type { Caller } from "./caller.ts";

/** The caller as they came here, for the node that answers: it judges them by what it knows. */
export function forwardedAs({
  principal,
  shown,
}: Caller): Pick<ForwardedCall, "principal" | "shown"> {
  if (principal.kind === "node" || shown === null) {
    return { principal: formatPrincipal(principal), shown: null };
  }
  return {
    principal: formatPrincipal({ ...principal, role: shown.role }),
    shown: { text: formatPresented(shown), until: shown.expiresAt, endsWith: shown.endsWith ?? "" },
  };
}
