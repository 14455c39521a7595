import { type NlError, nlError } from "../../model/error-code.ts";

const LOOPBACK = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/i;

/**
 * Null unless the request comes from another site's page. DNS rebinding is rejected by the Host
 * header, and another origin (including another port on this host) by the Origin header. Programs
 * other than browsers trigger neither check.
 */
export function rejectOtherSites(
  request: Request,
  { onLoopback, proxyUrl }: { readonly onLoopback: boolean; readonly proxyUrl: URL | null },
): NlError | null {
  const host = request.headers.get("host") ?? "";
  const isRenamed = onLoopback && !LOOPBACK.test(host);
  if (isRenamed && !namesProxy(host, proxyUrl)) {
    return forbidden(
      "this listener accepts only local requests addressed to localhost or 127.0.0.1",
      "behind a reverse proxy, set its address: nl agent --proxy-url URL",
    );
  }
  const origin = request.headers.get("origin");
  // A link may be followed from any site: it only loads a page and changes nothing.
  if (request.method === "GET" && request.headers.get("sec-fetch-mode") === "navigate") return null;
  const site = request.headers.get("sec-fetch-site");
  // Behind a proxy, Host may lack the port and never has the scheme, so it does not prove the origin.
  const isOwn = !isRenamed && originHost(origin ?? "") === host.toLowerCase();
  if (origin !== null && origin !== proxyUrl?.origin && !isOwn) return foreign();
  return site === null || site === "same-origin" || site === "none" ? null : foreign();
}

/** A proxy may send the public name with or without its port. */
const namesProxy = (host: string, proxyUrl: URL | null): boolean =>
  proxyUrl !== null && URL.parse(`http://${host}`)?.hostname === proxyUrl.hostname;

const originHost = (origin: string): string =>
  /^https?:\/\/([^/]+)$/.exec(origin.toLowerCase())?.[1] ?? "";

const foreign = (): NlError =>
  forbidden(
    "cross-origin request rejected",
    "open the dashboard at this node's address, or set that of its proxy: nl agent --proxy-url URL",
  );

const forbidden = (sentence: string, hint: string): NlError => nlError("forbidden", sentence, hint);
