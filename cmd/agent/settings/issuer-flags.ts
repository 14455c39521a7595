import { resolve } from "node:path";
import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import {
  ISSUER_DEFAULTS,
  type IssuerSettings,
} from "../../../engine/model/node/issuer-settings.ts";
import { SETTING_ROWS } from "../../../engine/model/node/setting-rows.ts";
import { isRole, ROLES, type Role } from "../../../engine/security/identity.ts";
import { isUserPrefix } from "../../../engine/security/user-name.ts";
import { type FlagValue, flagNames, givenFlag } from "../../cli/args.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { SETTINGS, type SettingValues } from "./settings.ts";

/** Further issuers: each is a mapping of the other flags, without `oidc-`. */
const ISSUER_LIST = "oidc-issuers";
const ISSUER_FLAGS = flagNames(SETTING_ROWS.issuers.flags).filter((name) => name !== ISSUER_LIST);

/** All issuers. Each has a namespace of its own, so that it cannot speak for another's users. */
export function issuerFlags(given: SettingValues): readonly IssuerSettings[] {
  const issuers = [singleIssuer(given) ?? [], ...listedIssuers(given)].flat();
  for (const [at, { url, prefix }] of issuers.entries()) {
    const earlier = issuers.slice(0, at);
    if (earlier.some((other) => other.url === url)) {
      throw new UsageError(`--${ISSUER_LIST}: ${url} is listed twice`);
    }
    const rival = earlier.find((other) => other.prefix === prefix);
    if (rival === undefined) continue;
    const clash = prefix === "" ? "both have no prefix" : `both have the prefix ${prefix}`;
    throw new UsageError(
      `--${ISSUER_LIST}: ${rival.url} and ${url} ${clash}, so they could name the same users`,
      "give each issuer its own prefix; only one may have none",
    );
  }
  return issuers;
}

function listedIssuers(given: SettingValues): readonly IssuerSettings[] {
  return parseIssuerEntries(given[ISSUER_LIST] ?? "[]").map((entry, at) => {
    try {
      const flags = Object.fromEntries(
        Object.entries(entry).map(([key, value]) => issuerFlag(key, value)),
      );
      const issuer = singleIssuer(flags);
      if (issuer === null) throw new UsageError("issuer is missing");
      return issuer;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const sentence = error.message.replaceAll("--oidc-", "");
      throw new UsageError(`--${ISSUER_LIST}, entry ${at + 1}: ${sentence}`, error.hint);
    }
  });
}

function parseIssuerEntries(text: string): readonly object[] {
  const list = tryParseJson(text);
  if (Array.isArray(list) && list.every(isMapping)) return list;
  throw new UsageError(
    `--${ISSUER_LIST} must be a list of issuers`,
    'in a flag or variable, use JSON: [{"issuer":"https://…","audience":"nl","prefix":"ci"}]',
  );
}

function issuerFlag(key: string, value: unknown): readonly [string, FlagValue] {
  const name = `oidc-${key}`;
  if (!ISSUER_FLAGS.some((known) => known === name)) {
    const known = ISSUER_FLAGS.join(", ").replaceAll("oidc-", "");
    throw new UsageError(`unknown field ${key}`, `use ${known}`);
  }
  if (typeof value === "string") return [name, SETTINGS[name]?.repeats ? [value] : value];
  const isList = Array.isArray(value) && value.every((item) => typeof item === "string");
  if (isList && SETTINGS[name]?.repeats) return [name, value];
  throw new UsageError(`${key} must be text`, "put a number in quotes");
}

function singleIssuer(given: SettingValues): IssuerSettings | null {
  const url = given["oidc-issuer"];
  const audience = given["oidc-audience"] ?? null;
  const rules = readIssuerRules(given);
  if (url === undefined) {
    const stray = givenFlag(given, ISSUER_FLAGS);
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
  const file = given["oidc-web-client"] ?? null;
  return { url, audience, ...rules, ...(file && { webClientFile: resolve(file) }) };
}

function readIssuerRules(given: SettingValues): typeof ISSUER_DEFAULTS {
  const prefix = given["oidc-prefix"] ?? ISSUER_DEFAULTS.prefix;
  if (prefix !== "" && !isUserPrefix(prefix)) {
    throw new UsageError(
      `--oidc-prefix must be a short word of a-z, 0-9 and dashes, not "${prefix}"`,
      "the prefix ci gives names such as ci:alice",
    );
  }
  const maxRole = given["oidc-max-role"] ?? ISSUER_DEFAULTS.maxRole;
  if (!isRole(maxRole)) {
    throw new UsageError(`--oidc-max-role must be a role, not "${maxRole}"`, ROLE_HINT);
  }
  return {
    userClaim: given["oidc-user"] ?? ISSUER_DEFAULTS.userClaim,
    prefix,
    required: requiredClaims(given["oidc-require"] ?? []),
    groupsClaim: given["oidc-groups"] ?? ISSUER_DEFAULTS.groupsClaim,
    roles: groupRoles(given["oidc-role"] ?? []),
    maxRole,
  };
}

const ROLE_HINT = `the roles are ${ROLES.join(", ")}`;

function groupRoles(texts: readonly string[]): IssuerSettings["roles"] {
  const roles: Partial<Record<Role, readonly string[]>> = {};
  for (const text of texts) {
    // The name of an LDAP group contains equals signs.
    const [, group = "", role = ""] = /^(.+)=(.*)$/.exec(text) ?? [];
    if (!isRole(role)) {
      throw new UsageError(`--oidc-role must be GROUP=ROLE, not "${text}"`, ROLE_HINT);
    }
    roles[role] = [...(roles[role] ?? []), group];
  }
  return roles;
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
