import { ERROR_CODES, type NlError } from "../../model/error-code.ts";

/** An error as RFC 9457 problem details, with nl's code and hint as extensions. */
export const toProblem = ({ code, message, hint, retryAfterMillis }: NlError) => ({
  type: `urn:nl:error:${code}`,
  title: code.replaceAll("_", " "),
  status: ERROR_CODES[code].http,
  detail: message,
  code,
  hint,
  ...(retryAfterMillis > 0 ? { retryAfterMillis } : {}),
});

export function problemResponse(error: NlError): Response {
  const body = toProblem(error);
  const headers = new Headers({ "content-type": "application/problem+json" });
  if (error.retryAfterMillis > 0) {
    headers.set("retry-after", String(Math.ceil(error.retryAfterMillis / 1_000)));
  }
  if (body.status === 401) headers.set("www-authenticate", "Bearer");
  return new Response(`${JSON.stringify(body, null, 2)}\n`, { status: body.status, headers });
}
