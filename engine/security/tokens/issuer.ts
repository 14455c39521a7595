import { createHash } from "node:crypto";
import type { JWTVerifyGetKey } from "jose";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { IssuerSettings } from "../../model/node/issuer-settings.ts";
import type { Clock } from "../../platform/clock.ts";
import { admitClaims } from "./issuer-claims.ts";
import type { VerifiedToken } from "./tokens.ts";

/** No shared-secret algorithm: the issuer's public key could be used as the secret. */
const ALGORITHMS = [
  "RS256",
  "RS384",
  "RS512",
  "PS256",
  "PS384",
  "PS512",
  "ES256",
  "ES384",
  "EdDSA",
];
type JoseErrors = typeof import("jose")["errors"];
/** jose's errors for a failure to fetch the keys. Any other error means an invalid token. */
const KEY_FETCH_ERRORS = ["ERR_JOSE_GENERIC", "ERR_JWKS_TIMEOUT", "ERR_JWKS_INVALID"];

const TIMEOUT_MILLIS = 5_000;
const DOCUMENT_BYTES_MAX = 256 * 1024;
const CLOCK_TOLERANCE_SECONDS = 60;
const GOOGLE = "https://accounts.google.com";

/** The issuer that a token claims to be from. Nothing is verified yet. */
export async function issuerOf(
  token: string,
  issuers: readonly Issuer[],
): Promise<Issuer | undefined> {
  if (issuers.length === 0) return undefined;
  const { decodeJwt } = await import("jose");
  // If it is not a token at all, the cluster's own check reports that.
  const claims = orNull(() => decodeJwt(token));
  return issuers.find(({ names }) => claims !== null && names.includes(claims.iss ?? ""));
}

/** An external OpenID Connect provider, such as a company directory or a CI system. */
export class Issuer {
  readonly settings: IssuerSettings;
  readonly #clock: Clock;
  #keys: JWTVerifyGetKey | null = null;

  constructor(settings: IssuerSettings, clock: Clock) {
    this.settings = settings;
    this.#clock = clock;
  }

  get prefix(): string {
    return this.settings.prefix;
  }

  /** The accepted values of `iss`. Google documents that it may leave out the scheme. */
  get names(): readonly string[] {
    const { url } = this.settings;
    return url === GOOGLE ? [url, new URL(url).host] : [url];
  }

  /** Only the dashboard's own login passes another audience. */
  async verify(
    token: string,
    audience = this.settings.audience,
  ): Promise<Result<VerifiedToken, NlError>> {
    const { errors, jwtVerify } = await import("jose");
    const { maxRole } = this.settings;
    const keys = await this.#loadKeys();
    if (!keys.ok) return keys;
    try {
      const { payload } = await jwtVerify(token, keys.value, {
        algorithms: ALGORITHMS,
        issuer: [...this.names],
        clockTolerance: CLOCK_TOLERANCE_SECONDS,
        audience,
        requiredClaims: ["exp"],
        currentDate: new Date(this.#clock.now()),
      });
      const admitted = admitClaims(this.settings, payload);
      if (!admitted.ok) return admitted;
      const { user, needsRecord } = admitted.value;
      const expiresAt = (((payload.exp ?? 0) + CLOCK_TOLERANCE_SECONDS) * 1_000) as UnixMillis;
      const id = createHash("sha256").update(token).digest("hex");
      const credential = { kind: "login", id, role: user.role, expiresAt, needsRecord } as const;
      return ok({
        user,
        credential: maxRole === "admin" ? credential : { ...credential, maxRole },
      });
    } catch (error) {
      return err(this.#rejectionOf(error, errors));
    }
  }

  /** Discovery runs once. The keys are fetched again when a token has an unknown key ID. */
  async #loadKeys(): Promise<Result<JWTVerifyGetKey, NlError>> {
    if (this.#keys !== null) return ok(this.#keys);
    const { createRemoteJWKSet } = await import("jose");
    const { url } = this.settings;
    try {
      const signal = AbortSignal.timeout(TIMEOUT_MILLIS);
      const where = `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
      const answer = await fetch(where, { signal, redirect: "error" });
      const text = await answer.text();
      if (!answer.ok || text.length > DOCUMENT_BYTES_MAX) {
        return err(this.#silent(`${where} returned status ${answer.status}`));
      }
      const keysAt = new URL(JSON.parse(text).jwks_uri);
      // An attacker who can replace the keys in transit can impersonate the issuer.
      if (keysAt.protocol !== "https:" && new URL(url).protocol === "https:") {
        return err(this.#silent("it serves its keys without TLS"));
      }
      this.#keys = createRemoteJWKSet(keysAt, { timeoutDuration: TIMEOUT_MILLIS });
      return ok(this.#keys);
    } catch (error) {
      return err(this.#silent(error instanceof Error ? error.message : String(error)));
    }
  }

  #rejectionOf(
    error: unknown,
    { JWTExpired, JWTClaimValidationFailed, ...of }: JoseErrors,
  ): NlError {
    if (error instanceof JWTExpired) return rejected("the token has expired");
    if (error instanceof JWTClaimValidationFailed) {
      if (error.claim === "nbf") {
        const hint = "check the clocks of this node and of the issuer";
        return nlError("unauthenticated", "the token is not valid yet", hint);
      }
      return rejected(
        `the token's "${error.claim}" claim does not have the value that this cluster expects`,
      );
    }
    const isToken = error instanceof of.JOSEError && !KEY_FETCH_ERRORS.includes(error.code);
    if (isToken) return rejected("the token is not signed by its issuer");
    return this.#silent(error instanceof Error ? error.message : String(error));
  }

  #silent(why: string): NlError {
    const { url } = this.settings;
    const sentence = `this node cannot fetch the keys of ${url}: ${cleanLine(why)}`;
    return nlError("unreachable", sentence, "try again, or use a token issued by the cluster");
  }
}

const rejected = (why: string): NlError =>
  nlError("unauthenticated", why, "get a new token from the issuer");
