import {
  createHash,
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  type KeyObject,
  randomUUID,
} from "node:crypto";
import type { UnixMillis } from "../../model/ids.ts";
import type { Authority } from "../certificates/certificates.ts";
import { type Principal, parsePrincipal, type Role } from "../identity.ts";
import { type PresentedCredential, parseMaxRole } from "../presented-credential.ts";
import { caFingerprint } from "./join-token.ts";

/** What a token is for: API access by a program, a browser session, or obtaining a credential once. */
export type TokenUse = "api" | "session" | "invitation";

export type User = Extract<Principal, { kind: "user" }>;

export type TokenClaims = {
  readonly id: string;
  readonly use: TokenUse;
  readonly user: string;
  readonly role: Role;
  readonly maxRole?: Role | undefined;
  readonly from: UnixMillis;
  readonly until: UnixMillis;
  /** The credential whose revocation invalidates this token. */
  readonly parent?: string | null;
};

/** The key pair that signs a cluster's tokens. It is the same on every server. */
export type TokenKeys = {
  /** The CA's fingerprint, which is the key ID in every token. */
  readonly id: string;
  readonly clusterId: string;
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
};

const ALGORITHM = "EdDSA";
const INFO = "nl user tokens 1";
const SEED_BYTES = 32;
/** PKCS #8 of an Ed25519 key, up to its seed (RFC 8410 §7). */
const PKCS8_HEAD = Buffer.from("302e020100300506032b657004220420", "hex");

/**
 * Every server derives the same pair from the CA's private key (HKDF, RFC 5869), so any server can
 * verify what another has signed.
 */
export function deriveTokenKeys(authority: Authority): TokenKeys {
  const id = caFingerprint(authority.certificatePem);
  // Use the raw scalar, which does not depend on the encoding of the key file.
  const { d: secret = "" } = createPrivateKey(authority.keyPem).export({ format: "jwk" });
  const seed = hkdfSync("sha256", Buffer.from(secret, "base64url"), id, INFO, SEED_BYTES);
  const key = Buffer.concat([PKCS8_HEAD, Buffer.from(seed)]);
  const privateKey = createPrivateKey({ key, format: "der", type: "pkcs8" });
  const publicKey = createPublicKey(privateKey);
  return { id, clusterId: authority.clusterId, privateKey, publicKey };
}

export async function signToken(keys: TokenKeys, token: TokenClaims): Promise<string> {
  const { SignJWT } = await import("jose");
  // Sessions of one certificate share its ID, and must differ to be revoked individually.
  const nonce = token.use === "session" ? randomUUID() : undefined;
  const { role, maxRole } = token;
  return new SignJWT({ role, maxRole, parent: token.parent ?? undefined, nonce })
    .setProtectedHeader({ alg: ALGORITHM, kid: keys.id, typ: "JWT" })
    .setIssuer(keys.clusterId)
    .setAudience(token.use)
    .setSubject(token.user)
    .setJti(token.id)
    .setIssuedAt(Math.floor(token.from / 1_000))
    .setExpirationTime(Math.floor(token.until / 1_000))
    .sign(keys.privateKey);
}

export type VerifiedToken = { readonly user: User; readonly credential: PresentedCredential };

/** An error is one sentence and never contains the token. */
export async function verifyToken(
  keys: TokenKeys,
  token: string,
  { use, now }: { readonly use: TokenUse; readonly now: UnixMillis },
): Promise<VerifiedToken | { readonly why: string }> {
  const { errors, jwtVerify } = await import("jose");
  try {
    const { payload } = await jwtVerify(token, keys.publicKey, {
      algorithms: [ALGORITHM],
      audience: use,
      issuer: keys.clusterId,
      requiredClaims: ["sub", "iat", "exp", "jti"],
      currentDate: new Date(now),
    });
    const user = parsePrincipal(`user/${payload.sub}:${String(payload["role"])}`);
    if (user?.kind !== "user") return { why: "the token does not identify a user" };
    const expiresAt = ((payload.exp ?? 0) * 1_000) as UnixMillis;
    const kind = use === "session" ? "session" : "token";
    const maxRole = parseMaxRole(payload["maxRole"]);
    const credential = {
      kind,
      id: payload.jti ?? "",
      role: user.role,
      maxRole,
      expiresAt,
    } as const;
    const endsWith = use === "session" ? sessionId(token) : payload["parent"];
    return {
      user,
      credential: typeof endsWith === "string" ? { ...credential, endsWith } : credential,
    };
  } catch (error) {
    if (error instanceof errors.JWTExpired) return { why: "the token has expired" };
    if (!(error instanceof errors.JOSEError)) throw error;
    return { why: "the token was not issued by this cluster" };
  }
}

/** Its audience is no `TokenUse`, so it never authenticates anyone. */
const LOGIN_STATE = "login-state";

export async function signLoginState(
  keys: TokenKeys,
  state: object,
  until: number,
): Promise<string> {
  const { SignJWT } = await import("jose");
  return new SignJWT({ state })
    .setProtectedHeader({ alg: ALGORITHM })
    .setAudience(LOGIN_STATE)
    .setExpirationTime(Math.floor(until / 1_000))
    .sign(keys.privateKey);
}

/** Null unless these keys have signed it and it has not expired. */
export async function verifyLoginState(
  keys: TokenKeys,
  signed: string,
  now: UnixMillis,
): Promise<unknown> {
  const { jwtVerify } = await import("jose");
  const options = { algorithms: [ALGORITHM], audience: LOGIN_STATE, currentDate: new Date(now) };
  const verified = await jwtVerify(signed, keys.publicKey, options).catch(() => null);
  return verified?.payload["state"] ?? null;
}

/**
 * Derived, so that sessions opened by earlier versions have one too. The signature is left out: it
 * has several valid spellings.
 */
function sessionId(token: string): string {
  const signed = token.slice(0, token.lastIndexOf("."));
  return `session/${createHash("sha256").update(signed).digest("hex").slice(0, 32)}`;
}
