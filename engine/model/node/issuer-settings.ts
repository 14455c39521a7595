import type { Role } from "./user-role.ts";

/** An OpenID Connect issuer whose tokens a server accepts. */
export type IssuerSettings = {
  /**
   * The issuer as it appears in its tokens. Its keys are found by OpenID Connect Discovery 1.0 §4.
   */
  readonly url: string;
  /** The required audience. Tokens for any other are rejected. */
  readonly audience: string;
  /** The claim that names the user. */
  readonly userClaim: string;
  /** Its users are named `PREFIX:NAME`. No two issuers have the same prefix; one may have none. */
  readonly prefix: string;
  /**
   * Claims that every token must have, each with one of its values. If there are none, only users
   * with a record or with a group in `roles` are admitted.
   */
  readonly required: Readonly<Record<string, readonly string[]>>;
  readonly groupsClaim: string;
  /** The groups that grant each role. The highest applies, unless the user's record has a role. */
  readonly roles: Readonly<Partial<Record<Role, readonly string[]>>>;
  /** Limits the role from a group and the role from a record alike. */
  readonly maxRole: Role;
  /** The file with the id and secret of the dashboard's own client. */
  readonly webClientFile?: string;
};

export const ISSUER_DEFAULTS: Omit<IssuerSettings, "url" | "audience"> = {
  userClaim: "preferred_username",
  prefix: "",
  required: {},
  groupsClaim: "groups",
  roles: {},
  maxRole: "admin",
};
