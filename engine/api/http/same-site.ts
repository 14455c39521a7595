import { type NlError, nlError } from "../../model/error-code.ts";

const LOOPBACK = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/i;

/**
 * Null unless the request comes from another site's page. DNS rebinding is rejected by the Host
 * header, and another origin (including another port on this host) by the Origin header. Programs
 * other than browsers trigger neither check.
 */
export function rejectOtherSites(
  request: Request,
  { onLoopback }: { readonly onLoopback: boolean },
): NlError | null {
  const host = request.headers.get("host") ?? "";
  if (onLoopback && !LOOPBACK.test(host)) {
    return refused(
      "this listener accepts only local requests addressed to localhost or 127.0.0.1",
      "configure a reverse proxy to send Host: localhost",
    );
  }
  const origin = request.headers.get("origin");
  // A link may be followed from any site: it only loads a page and changes nothing.
  if (request.method === "GET" && request.headers.get("sec-fetch-mode") === "navigate") return null;
  const site = request.headers.get("sec-fetch-site");
  if (origin !== null && originHost(origin) !== host.toLowerCase()) return foreign();
  return site === null || site === "same-origin" || site === "none" ? null : foreign();
}

const originHost = (origin: string): string =>
  /^https?:\/\/([^/]+)$/.exec(origin.toLowerCase())?.[1] ?? "";

const foreign = (): NlError =>
  refused("cross-origin request rejected", "open the dashboard at this node's address");

const refused = (sentence: string, hint: string): NlError => nlError("forbidden", sentence, hint);
