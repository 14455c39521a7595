import { randomBytes } from "node:crypto";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { INVITATION_PREFIX } from "../../model/users/invitation.ts";
import type { Clock } from "../../platform/clock.ts";
import type { CertificateFileError } from "../certificates/certificate-files.ts";
import { type Authority, certifyClient } from "../certificates/certificates.ts";
import type { LoadAuthorities } from "../certificates/held-certificates.ts";
import type { Role } from "../identity.ts";
import type { NamedToken } from "../presented-credential.ts";
import { type Issuer, issuerOf } from "./issuer.ts";
import {
  deriveTokenKeys,
  signLoginState,
  signToken,
  type TokenClaims,
  type TokenKeys,
  type TokenUse,
  type User,
  type VerifiedToken,
  verifyLoginState,
  verifyToken,
} from "./tokens.ts";

export type IssuedToken = {
  readonly token: string;
  readonly id: string;
  readonly expiresAt: UnixMillis;
};

/** The user of a browser session, the certificate that opened it, and its expiry. */
export type SessionUser = {
  readonly user: User;
  readonly maxRole?: Role | undefined;
  readonly serial: string;
  readonly until: UnixMillis;
};

const CODE_MILLIS = 2 * 60_000;
const CODES_MAX = 1_000;
/** Limit per user. Beyond it, the user's oldest unused code is dropped. */
const USER_CODES_MAX = 50;
const VERIFIED_MAX = 1_000;
const CODE_BYTES = 32;
const ID_BYTES = 12;
const NO_ISSUERS: readonly Issuer[] = [];

/** Authentication without a certificate: tokens, and one-time login codes for browsers. */
export class Access {
  readonly #authorities: LoadAuthorities;
  readonly #clock: Clock;
  readonly #codes = new Map<
    string,
    { readonly guest: SessionUser; readonly expiresAt: UnixMillis }
  >();
  /** Caches verified tokens, so that a signature is not checked on every request. */
  readonly #verified = {
    api: new Map<string, VerifiedToken>(),
    session: new Map<string, VerifiedToken>(),
    invitation: new Map<string, VerifiedToken>(),
  };
  readonly #issuers: () => readonly Issuer[];
  /** Cached for as long as the CAs that they are derived from are unchanged. */
  #keys: { readonly of: readonly Authority[]; readonly all: readonly TokenKeys[] } | null = null;
  #lastIssuers = NO_ISSUERS;

  constructor(options: {
    /** The CAs with their keys, which every server has. */
    readonly authorities: LoadAuthorities;
    readonly clock: Clock;
    /** External issuers whose tokens are also accepted: the same list until one changes. */
    readonly issuers?: () => readonly Issuer[];
  }) {
    this.#authorities = options.authorities;
    this.#clock = options.clock;
    this.#issuers = options.issuers ?? (() => NO_ISSUERS);
  }

  hasIssuerPrefix(prefix: string): boolean {
    return this.#issuers().some((issuer) => issuer.prefix === prefix);
  }

  issueToken(grant: {
    readonly user: User;
    readonly expiresAt: UnixMillis;
    readonly parent: string | null;
  }): Promise<Result<IssuedToken, NlError>> {
    // The ID is used in commands, where a leading dash would look like a flag.
    const id = randomWord(ID_BYTES).replace(/^-/, "_");
    const { user, expiresAt: until, parent } = grant;
    return this.#issue(user, { id, use: "api", until, parent });
  }

  /** Its ID has the length of any token's, so that it is listed and revoked in the same way. */
  issueInvitation(user: User, until: UnixMillis): Promise<Result<IssuedToken, NlError>> {
    const id = INVITATION_PREFIX + randomWord(ID_BYTES).slice(INVITATION_PREFIX.length);
    return this.#issue(user, { id, use: "invitation", until, parent: null });
  }

  /** Issues a session token for a browser, with the ID of the certificate that opened it. */
  issueSession({
    user,
    maxRole,
    serial,
    until,
  }: SessionUser): Promise<Result<IssuedToken, NlError>> {
    return this.#issue(user, { id: serial, use: "session", until, parent: null, maxRole });
  }

  async #issue(
    { name, role }: User,
    token: Omit<TokenClaims, "user" | "role" | "from">,
  ): Promise<Result<IssuedToken, NlError>> {
    const keys = await this.#loadKeys();
    if (!keys.ok) return keys;
    const [signing] = keys.value;
    if (signing === undefined) return err(noAuthority({ kind: "malformed" }));
    const claims = { ...token, user: name, role, from: this.#clock.now() };
    return ok({ id: token.id, expiresAt: token.until, token: await signToken(signing, claims) });
  }

  async verify(token: string, use: TokenUse): Promise<Result<VerifiedToken, NlError>> {
    const now = this.#clock.now();
    await this.#forgetExpired();
    const known = this.#verified[use].get(token);
    if (known !== undefined && known.credential.expiresAt > now) return ok(known);
    const verified = await this.#verify(token, use, now);
    if (!verified.ok) return verified;
    if (this.#verified[use].size >= VERIFIED_MAX) this.#verified[use].clear();
    this.#verified[use].set(token, verified.value);
    return verified;
  }

  async #verify(
    token: string,
    use: TokenUse,
    now: UnixMillis,
  ): Promise<Result<VerifiedToken, NlError>> {
    const issuer = use === "api" ? await issuerOf(token, this.#issuers()) : undefined;
    if (issuer !== undefined) return issuer.verify(token);
    const keys = await this.#loadKeys();
    if (!keys.ok) return keys;
    let why = "";
    for (const one of keys.value) {
      const verified = await verifyToken(one, token, { use, now });
      if ("user" in verified) return ok(verified);
      why ||= verified.why;
    }
    return failWith("unauthenticated", why, "create a new one: nl token create");
  }

  /** Issues a client certificate for a user's signing request, never a node certificate. */
  async certify(
    {
      user,
      maxRole,
      expiresAt,
      token,
    }: Pick<SessionUser, "user" | "maxRole"> & {
      readonly expiresAt: UnixMillis;
      /** The certificate counts as this token. */
      readonly token?: NamedToken;
    },
    requestPem: string,
  ): Promise<Result<string, NlError>> {
    const authorities = await this.#authorities();
    if (!authorities.ok) return err(noAuthority(authorities.error));
    const [signing] = authorities.value;
    if (signing === undefined) return err(noAuthority({ kind: "malformed" }));
    const now = this.#clock.now();
    const lifetimeMillis = expiresAt - now;
    const client = { user: user.name, role: user.role, maxRole, lifetimeMillis, now, requestPem };
    const certified = await certifyClient(signing, { ...client, token });
    if (certified.ok) return certified;
    const why = "detail" in certified.error ? certified.error.detail : "invalid name";
    return failWith("invalid_argument", `invalid certificate request: ${why}`);
  }

  /** Creates a one-time code that logs a browser in as that user, on this node only. */
  createCode(
    guest: SessionUser,
  ): Result<{ readonly code: string; readonly expiresAt: UnixMillis }, NlError> {
    const now = this.#clock.now();
    for (const [code, { expiresAt }] of this.#codes) {
      if (expiresAt <= now) this.#codes.delete(code);
    }
    const own = [...this.#codes].filter(([, one]) => one.guest.user.name === guest.user.name);
    for (const [code] of own.slice(0, 1 - USER_CODES_MAX)) this.#codes.delete(code);
    if (this.#codes.size >= CODES_MAX) {
      return failWith("overloaded", "too many browser logins are pending", "", 1_000);
    }
    const code = randomWord(CODE_BYTES);
    const expiresAt = (now + CODE_MILLIS) as UnixMillis;
    this.#codes.set(code, { guest, expiresAt });
    return ok({ code, expiresAt });
  }

  /** Returns null if the code is unknown, already used or expired. */
  redeemCode(code: string): SessionUser | null {
    const known = this.#codes.get(code);
    this.#codes.delete(code);
    if (known === undefined || known.expiresAt <= this.#clock.now()) return null;
    return known.guest;
  }

  /** The issuers that the dashboard offers. One with a prefix may serve only programs, as in CI. */
  webIssuers(): readonly Issuer[] {
    return this.#issuers().filter(
      ({ prefix, settings }) => prefix === "" || settings.webClientFile,
    );
  }

  /** Signs what a browser keeps during a login, for any server to read. */
  async signLoginState(state: object, seconds: number): Promise<Result<string, NlError>> {
    const keys = await this.#loadKeys();
    if (!keys.ok) return keys;
    const [signing] = keys.value;
    if (signing === undefined) return err(noAuthority({ kind: "malformed" }));
    return ok(await signLoginState(signing, state, this.#clock.now() + seconds * 1_000));
  }

  /** Null if it is invalid or has expired. */
  async verifyLoginState(signed: string): Promise<unknown> {
    const keys = await this.#loadKeys();
    const all = (keys.ok ? keys.value : []).map((one) =>
      verifyLoginState(one, signed, this.#clock.now()),
    );
    return (await Promise.all(all)).find((state) => state !== null) ?? null;
  }

  /** Drops cached tokens when their CA or issuer is no longer trusted. */
  async #forgetExpired(): Promise<void> {
    const before = this.#keys;
    await this.#loadKeys();
    const issuers = this.#issuers();
    if (this.#keys === before && this.#lastIssuers === issuers) return;
    this.#lastIssuers = issuers;
    for (const known of Object.values(this.#verified)) known.clear();
  }

  /** The first key signs. */
  async #loadKeys(): Promise<Result<readonly TokenKeys[], NlError>> {
    const authorities = await this.#authorities();
    if (!authorities.ok) return err(noAuthority(authorities.error));
    const of = authorities.value;
    if (this.#keys?.of !== of) this.#keys = { of, all: of.map(deriveTokenKeys) };
    return ok(this.#keys.all);
  }
}

const noAuthority = ({ kind }: Pick<CertificateFileError, "kind">): NlError =>
  nlError("refused", `this node cannot read the cluster's CA: ${kind}`, "try another server");

const randomWord = (bytes: number): string => randomBytes(bytes).toString("base64url");
