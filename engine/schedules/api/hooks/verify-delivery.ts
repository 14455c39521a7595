import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { isMapping } from "../../../lib/collections/is-mapping.ts";
import { tryParseJson } from "../../../lib/text/try-parse-json.ts";
import type { WEBHOOK_SCHEMES } from "../../model/triggers.ts";

export const DELIVERY_HEADERS = [
  ...["x-hub-signature-256", "x-github-event"],
  ...["webhook-id", "webhook-timestamp", "webhook-signature"],
  ...["authorization", "idempotency-key"],
] as const;

type Headers = Readonly<Record<string, string>>;
type Check = { readonly verify: string; readonly secret: Buffer; readonly now: number };

/** Deliveries with the same key are one. Without a key, each is new. */
export type Verified = { readonly key: string | null; readonly isPing?: boolean };

/** The body is written to `hmac`, if the scheme signs it. Then `isValid` is called, once. */
type Signature = { readonly hmac: ReturnType<typeof createHmac> | null; isValid(): boolean };

type Scheme = {
  signature(headers: Headers, secret: Buffer, now: number): Signature;
  identify(headers: Headers, body: Buffer): Verified;
};

/** The tolerance of the libraries of Standard Webhooks. */
const AGE_MILLIS_MAX = 5 * 60_000;

/** Further signatures of one call are ignored. */
const SIGNATURES_MAX = 10;

const SCHEMES: Readonly<Record<string, Scheme>> = {
  github: { signature: github, identify: identifyByBody },
  standard: { signature: standard, identify: (headers) => ({ key: headers["webhook-id"] ?? "" }) },
  bearer: {
    signature: bearer,
    identify: (headers) => ({ key: headers["idempotency-key"] || null }),
  },
} satisfies Record<(typeof WEBHOOK_SCHEMES)[number], Scheme>;

/** Checks the raw body in constant time. Null unless the sender knows the secret. */
export function verifyDelivery(
  { headers, body }: { readonly headers: Headers; readonly body: Buffer },
  check: Check,
): Verified | null {
  const signature = startSignature(headers, check);
  signature?.hmac?.update(body);
  return signature?.isValid() ? (SCHEMES[check.verify]?.identify(headers, body) ?? null) : null;
}

/** For a body that arrives in chunks. Null if no call can be valid. */
export const startSignature = (
  headers: Headers,
  { verify, secret, now }: Check,
): Signature | null =>
  secret.length === 0 ? null : (SCHEMES[verify]?.signature(headers, secret, now) ?? null);

function github(headers: Headers, secret: Buffer): Signature {
  const hmac = createHmac("sha256", secret);
  const given = headers["x-hub-signature-256"] ?? "";
  return { hmac, isValid: () => isEqual(given, `sha256=${hmac.digest("hex")}`) };
}

/** GitHub signs only the body, so its delivery id could be changed by anyone who has seen a call. */
function identifyByBody(headers: Headers, body: Buffer): Verified {
  const isPing = headers["x-github-event"] === "ping" || isPingBody(body.toString());
  return { key: sha256(body).toString("hex"), isPing };
}

/** The event header is not signed either. GitHub sends JSON, or a form with the field `payload`. */
function isPingBody(text: string): boolean {
  const event = tryParseJson(text) ?? tryParseJson(new URLSearchParams(text).get("payload") ?? "");
  return isMapping(event) && "zen" in event && "hook_id" in event;
}

/** https://www.standardwebhooks.com; a sender that rotates its secret sends several signatures. */
function standard(headers: Headers, secret: Buffer, now: number): Signature {
  const { "webhook-id": id = "", "webhook-timestamp": seconds = "" } = headers;
  const key = Buffer.from(secret.toString().replace(/^whsec_/, ""), "base64");
  const hmac = createHmac("sha256", key).update(`${id}.${seconds}.`);
  const given = (headers["webhook-signature"] ?? "").split(" ", SIGNATURES_MAX);
  const isRecent =
    /^\d+$/.test(seconds) && Math.abs(now - Number(seconds) * 1_000) <= AGE_MILLIS_MAX;
  const isValid = (): boolean => {
    const expected = `v1,${hmac.digest("base64")}`;
    return given.some((one) => isEqual(one, expected)) && key.length > 0 && id !== "" && isRecent;
  };
  return { hmac, isValid };
}

function bearer(headers: Headers, secret: Buffer): Signature {
  const [, token = ""] = /^Bearer +(.+)$/i.exec(headers["authorization"] ?? "") ?? [];
  // A header has one character for each byte.
  return { hmac: null, isValid: () => isEqual(token, secret.toString("latin1")) };
}

/** Compares hashes, so that the time does not depend on the length of the secret either. */
const isEqual = (given: string, expected: string): boolean =>
  timingSafeEqual(sha256(given), sha256(expected));

const sha256 = (data: string | Buffer): Buffer => createHash("sha256").update(data).digest();
