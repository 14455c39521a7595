import { type NlError, nlError } from "../../model/error-code.ts";

const LOOPBACK = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/i;

/**
 * Null: no page of another site is behind this request. A name that somebody else's DNS points at
 * this machine (rebinding) is refused by the Host that the browser shows; a page of another origin,
 * also one of another port here, by its Origin. Programs send neither.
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
  // Who follows a link comes from anywhere: that shows a page, and changes nothing.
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
