import { withBasePath } from "./base-path.ts";
import type { Live } from "./live.ts";
import type { Problem } from "./request.ts";
import { toasts } from "./toasts.ts";

/** Ends the session on all servers. A success is a redirection, which `request` cannot read. */
export async function signOut(live: Live): Promise<void> {
  try {
    const response = await fetch(withBasePath("/logout"), { method: "POST", redirect: "manual" });
    if (response.type === "opaqueredirect") return location.assign(withBasePath("/"));
    // The browser has dropped its cookie, but the server could not revoke the session.
    live.lockOut((await response.json()) as Problem);
  } catch {
    toasts.show("You are still signed in: the node is not responding", "error");
  }
}
