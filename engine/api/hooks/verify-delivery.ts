import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import { isMapping } from "../../lib/is-mapping.ts";
import { tryParseJson } from "../../lib/try-parse-json.ts";
import type { WEBHOOK_SCHEMES } from "../../model/triggers/triggers.ts";

export const DELIVERY_HEADERS = [
  ...["x-hub-signature-256", "x-github-event"],
  ...["webhook-id", "webhook-timestamp", "webhook-signature"],
  ...["authorization", "idempotency-key"],
] as const;

type Delivery = { readonly headers: Readonly<Record<string, string>>; readonly body: Buffer };

/** Deliveries with the same key are one. Without a key, each is new. */
export type Verified = { readonly key: string | null; readonly isPing?: boolean };

type Scheme = (delivery: Delivery, secret: Buffer, now: number) => Verified | null;

/** The tolerance of the libraries of Standard Webhooks. */
const AGE_MILLIS_MAX = 5 * 60_000;

/** Further signatures of one call are ignored. */
const SIGNATURES_MAX = 10;

const SCHEMES: Readonly<Record<string, Scheme>> = { github, standard, bearer } satisfies Record<
  (typeof WEBHOOK_SCHEMES)[number],
  Scheme
>;

/** Checks the raw body in constant time. Null unless the sender knows the secret. */
export function verifyDelivery(
  delivery: Delivery,
  {
    verify,
    secret,
    now,
  }: { readonly verify: string; readonly secret: Buffer; readonly now: number },
): Verified | null {
  return secret.length === 0 ? null : (SCHEMES[verify]?.(delivery, secret, now) ?? null);
}

/** GitHub signs only the body, so its delivery id could be changed by anyone who has seen a call. */
function github({ headers, body }: Delivery, secret: Buffer): Verified | null {
  const expected = `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`;
  if (!isEqual(headers["x-hub-signature-256"] ?? "", expected)) return null;
  const isPing = headers["x-github-event"] === "ping" || isPingBody(body.toString());
  return { key: sha256(body).toString("hex"), isPing };
}

/** The event header is not signed either. GitHub sends JSON, or a form with the field `payload`. */
function isPingBody(text: string): boolean {
  const event = tryParseJson(text) ?? tryParseJson(new URLSearchParams(text).get("payload") ?? "");
  return isMapping(event) && "zen" in event && "hook_id" in event;
}

/** https://www.standardwebhooks.com; a sender that rotates its secret sends several signatures. */
function standard({ headers, body }: Delivery, secret: Buffer, now: number): Verified | null {
  const { "webhook-id": id = "", "webhook-timestamp": seconds = "" } = headers;
  const key = Buffer.from(secret.toString().replace(/^whsec_/, ""), "base64");
  const signature = createHmac("sha256", key).update(`${id}.${seconds}.`).update(body);
  const expected = `v1,${signature.digest("base64")}`;
  const given = (headers["webhook-signature"] ?? "").split(" ", SIGNATURES_MAX);
  const isSigned = given.some((one) => isEqual(one, expected)) && key.length > 0 && id !== "";
  const isRecent =
    /^\d+$/.test(seconds) && Math.abs(now - Number(seconds) * 1_000) <= AGE_MILLIS_MAX;
  return isSigned && isRecent ? { key: id } : null;
}

function bearer({ headers }: Delivery, secret: Buffer): Verified | null {
  const [, token = ""] = /^Bearer +(.+)$/i.exec(headers["authorization"] ?? "") ?? [];
  // A header has one character for each byte.
  return isEqual(token, secret.toString("latin1"))
    ? { key: headers["idempotency-key"] || null }
    : null;
}

/** Compares hashes, so that the time does not depend on the length of the secret either. */
const isEqual = (given: string, expected: string): boolean =>
  timingSafeEqual(sha256(given), sha256(expected));

const sha256 = (data: string | Buffer): Buffer => createHash("sha256").update(data).digest();
