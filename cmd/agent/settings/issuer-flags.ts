import type { IssuerSettings } from "../../../engine/model/node/node-config.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";

/** Flags of the external identity provider (OIDC). */
export const ISSUER_ARGS = {
  "oidc-issuer": {
    type: "string",
    valueHint: "URL",
    description: "Accept tokens from this OpenID Connect issuer (nl help rest-api)",
  },
  "oidc-audience": {
    type: "string",
    valueHint: "TEXT",
    description: "Audience that OIDC tokens must have",
  },
  "oidc-user": {
    type: "string",
    valueHint: "CLAIM",
    description: "OIDC claim that holds the user name (default preferred_username)",
  },
  "oidc-require": {
    type: "string",
    valueHint: "CLAIM=VALUE",
    description: "Admit only tokens with this claim, even without a user record; may be repeated",
  },
} as const;

export const ISSUER_REPEAT: readonly string[] = ["oidc-require"];

const USER_CLAIM = "preferred_username";

export function issuerFlags(given: Invocation): IssuerSettings | null {
  const url = given.text("oidc-issuer");
  const audience = given.text("oidc-audience");
  const userClaim = given.text("oidc-user");
  const required = requiredClaims(given.list("oidc-require"));
  if (url === null) {
    const stray = Object.keys(ISSUER_ARGS).find((name) => given.isGiven(name));
    if (stray === undefined) return null;
    throw new UsageError(`--${stray} requires --oidc-issuer URL`);
  }
  const { protocol, search, hash } = URL.parse(url) ?? { protocol: "", search: "", hash: "" };
  if ((protocol !== "https:" && protocol !== "http:") || search !== "" || hash !== "") {
    const hint = 'use the "iss" claim of the tokens, such as https://id.example.com/realms/ops';
    throw new UsageError(`--oidc-issuer must be a URL, not "${url}"`, hint);
  }
  if (audience === null || audience === "") {
    const hint = "without an audience, tokens issued for other applications would be accepted";
    throw new UsageError("--oidc-issuer requires --oidc-audience TEXT", hint);
  }
  return { url, audience, userClaim: userClaim ?? USER_CLAIM, required };
}

function requiredClaims(texts: readonly string[]): IssuerSettings["required"] {
  const claims = new Map<string, readonly string[]>();
  for (const text of texts) {
    const [, claim, value] = /^([^=\s]+)=(\S.*)$/.exec(text) ?? [];
    if (claim === undefined || value === undefined) {
      const hint = "for example groups=nl-users or repository_owner=my-org";
      throw new UsageError(`--oidc-require must be CLAIM=VALUE, not "${text}"`, hint);
    }
    claims.set(claim, [...(claims.get(claim) ?? []), value]);
  }
  return Object.fromEntries(claims);
}
