import { createHash, timingSafeEqual, X509Certificate } from "node:crypto";
import type { Random } from "../../platform/random.ts";
import { randomText } from "./random-text.ts";

/**
 * A join token, `id.secret.caFingerprint`. Its holder can join, and can verify the cluster before
 * sending the secret. The log stores only a hash of the secret.
 */
export type JoinTokenParts = {
  readonly id: string;
  readonly secret: string;
  /** SHA-256 of the CA's certificate, base64url. */
  readonly caFingerprint: string;
};

const ID_LENGTH = 8;
const SECRET_LENGTH = 40;
const TOKEN = /^([0-9a-hjkmnp-tv-z]{8})\.([0-9a-hjkmnp-tv-z]{40})\.([A-Za-z0-9_-]{43})$/;

/** 200 random bits of secret. */
export function mintJoinToken(random: Random, caPem: string): JoinTokenParts {
  return {
    id: randomText(random, ID_LENGTH),
    secret: randomText(random, SECRET_LENGTH),
    caFingerprint: caFingerprint(caPem),
  };
}

export const formatJoinToken = ({ id, secret, caFingerprint: print }: JoinTokenParts): string =>
  `${id}.${secret}.${print}`;

/** Returns null if the text is not a token, most likely because it was truncated. */
export function parseJoinToken(text: string): JoinTokenParts | null {
  const [, id = "", secret = "", print = ""] = TOKEN.exec(text.trim()) ?? [];
  return id === "" ? null : { id, secret, caFingerprint: print };
}

/** Lower-case hex. The secret is long and random, so no slow hash is needed. */
export const hashJoinSecret = (secret: string): string =>
  createHash("sha256").update(secret).digest("hex");

/** Compares in constant time. */
export function isSameHash(left: string, right: string): boolean {
  const [one, other] = [Buffer.from(left), Buffer.from(right)];
  return one.length === other.length && timingSafeEqual(one, other);
}

export const caFingerprint = (caPem: string): string =>
  createHash("sha256").update(new X509Certificate(caPem).raw).digest("base64url");
