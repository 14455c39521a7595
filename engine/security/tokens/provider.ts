import { createHash, randomBytes } from "node:crypto";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { Result } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";

/** The identity provider that authenticates a cluster's users. */
export type IdentityProvider = {
  readonly issuer: string;
  readonly audience: string;
  /** The prefix of its users' names, and the claims that the cluster reads. */
  readonly prefix?: string;
  readonly claims?: readonly string[];
};

export type Fields = Readonly<Record<string, unknown>>;
type Form = Readonly<Record<string, string>>;

export type LoginOptions = {
  /** Prints what the user must do. */
  readonly show: (text: string) => void;
  readonly signal: AbortSignal;
  readonly clientSecret?: string | undefined;
  /** How to supply the secret. By default, as for `nl login`. */
  readonly secretHint?: string;
  /** These continue a login that another process has begun. */
  readonly verifier?: string;
  readonly hasClaimScopes?: boolean;
};

const TIMEOUT_MILLIS = 15_000;
const AUTH_METHODS = "token_endpoint_auth_methods_supported";
const SCOPES = ["openid", "profile", "email"];

/** One login at an OpenID provider, with the parts that all flows share. */
export class Provider {
  readonly options: LoginOptions;
  readonly #identityProvider: IdentityProvider;
  readonly #metadata: Fields;
  /** PKCE, RFC 7636. Keycloak can require it in the device flow too; others ignore it there. */
  readonly #verifier: string;
  /** Dex and Okta send groups only for a scope of that name. */
  #claimScopes: readonly string[];
  #isSecretInBody: boolean;

  private constructor(identityProvider: IdentityProvider, options: LoginOptions, metadata: Fields) {
    this.#identityProvider = identityProvider;
    this.options = options;
    this.#metadata = metadata;
    this.#isSecretInBody = this.#lists(AUTH_METHODS, "client_secret_post");
    this.#verifier = options.verifier ?? randomBytes(32).toString("base64url");
    const claims = options.hasClaimScopes === false ? [] : (identityProvider.claims ?? []);
    this.#claimScopes = claims.filter(
      (claim) => !SCOPES.includes(claim) && this.#lists("scopes_supported", claim),
    );
  }

  /** Discovers the provider's endpoints, and runs a flow or a part of one. */
  static async logIn<T>(
    identityProvider: IdentityProvider,
    options: LoginOptions,
    flow: (provider: Provider) => Promise<Result<T, NlError>>,
  ): Promise<Result<T, NlError>> {
    const { issuer } = identityProvider;
    try {
      const url = `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;
      return await flow(
        new Provider(identityProvider, options, await request(url, options.signal, {})),
      );
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      return failWith("unreachable", `cannot reach ${issuer}: ${why}`, "try again");
    }
  }

  /** Null if the provider does not have it. */
  endpoint(name: "authorization" | "device_authorization" | "token"): string | null {
    const url = this.#metadata[`${name}_endpoint`];
    return typeof url === "string" ? url : null;
  }

  /** The parameters that start a flow. */
  get authorization(): Form {
    const { audience, claims = [] } = this.#identityProvider;
    const scopes = [...SCOPES, ...this.#claimScopes];
    const idToken = Object.fromEntries(claims.map((claim) => [claim, null]));
    const takesClaims = this.#metadata["claims_parameter_supported"] === true;
    return {
      client_id: audience,
      scope: [...new Set(scopes)].join(" "),
      code_challenge: createHash("sha256").update(this.#verifier).digest("base64url"),
      code_challenge_method: "S256",
      ...(takesClaims ? { claims: JSON.stringify({ id_token: idToken }) } : {}),
    };
  }

  /** Where a browser starts the authorization code flow. Null if the provider does not have it. */
  authorizationUrl(parameters: Form): string | null {
    const url = URL.parse(this.endpoint("authorization") ?? "");
    const query = { ...this.authorization, response_type: "code", ...parameters };
    for (const [name, value] of Object.entries(query)) url?.searchParams.set(name, value);
    return url?.href ?? null;
  }

  /**
   * Stops requesting claims as scopes if the response rejects a scope, and returns whether the flow
   * should start again. Keycloak lists the scopes of the whole realm, but accepts only the client's.
   */
  dropRejectedScopes({ error, error_description: description }: Fields): boolean {
    // Some versions of Keycloak report it as an invalid request.
    const isRejected = error === "invalid_scope" || `${description}`.startsWith("Invalid scopes");
    if (!isRejected || this.#claimScopes.length === 0) return false;
    this.#claimScopes = [];
    return true;
  }

  redeem(grant: Form): Promise<Fields> {
    return this.post(this.endpoint("token") ?? "", { ...grant, code_verifier: this.#verifier });
  }

  /**
   * Authenticates as the client (RFC 6749 §2.3.1). Throws if the provider is unavailable. A provider
   * lists the methods of all its clients, and may accept only the one that this client registered.
   */
  async post(url: string, form: Form): Promise<Fields> {
    const response = await this.#postOnce(url, form);
    const hasSentSecret = this.#isSecretInBody && this.options.clientSecret !== undefined;
    const hasOther = hasSentSecret && this.#lists(AUTH_METHODS, "client_secret_basic");
    if (!hasOther || response["error"] !== "invalid_client") return response;
    this.#isSecretInBody = false;
    return this.#postOnce(url, form);
  }

  #postOnce(url: string, form: Form): Promise<Fields> {
    const { clientSecret: secret, signal } = this.options;
    const { audience } = this.#identityProvider;
    const body = new URLSearchParams({ ...form, client_id: audience });
    const headers = new Headers();
    if (secret !== undefined) {
      const pair = [audience, secret].map(encodeURIComponent).join(":");
      if (this.#isSecretInBody) body.set("client_secret", secret);
      else headers.set("authorization", `Basic ${btoa(pair)}`);
    }
    return request(url, signal, { method: "POST", body, headers });
  }

  rejection({ error, error_code: code, error_description: description }: Fields): NlError {
    const why = cleanLine(`${description ?? error ?? code ?? "it sent no ID token"}`);
    // Google reports a missing secret as an invalid request.
    const isClient = /_client$/.test(`${error}`) || why.includes("client_secret");
    const { secretHint = "set NL_CLIENT_SECRET or --client-secret" } = this.options;
    const hint = isClient
      ? `if the client ${this.#identityProvider.audience} has a secret, ${secretHint}`
      : "log in again";
    return nlError(
      "unauthenticated",
      `${this.#identityProvider.issuer} rejected the login: ${why}`,
      hint,
    );
  }

  unsupported(flow: string): NlError {
    return nlError(
      "refused",
      `${this.#identityProvider.issuer} does not support the ${flow} flow`,
      "get a token from the issuer another way, then run: nl login ADDRESS TOKEN-FILE",
    );
  }

  #lists(field: string, value: string): boolean {
    return [this.#metadata[field]].flat().includes(value);
  }
}

async function request(url: string, signal: AbortSignal, init: RequestInit): Promise<Fields> {
  const ending = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MILLIS)]);
  const answer = await fetch(url, { ...init, signal: ending, redirect: "error" });
  const fields: unknown = await answer.json().catch(() => null);
  if (answer.status < 500 && isMapping(fields)) return fields;
  throw new Error(`${url} returned status ${answer.status} and no usable response`);
}
