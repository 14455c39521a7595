/** The row of `SETTING_ROWS` for single sign-on. */
export const ISSUER_SETTING_ROWS = {
  issuers: {
    flags: {
      "oidc-issuer": {
        valueHint: "URL",
        description: "Accept tokens from this OpenID Connect issuer (nl help single-sign-on)",
      },
      "oidc-audience": { valueHint: "TEXT", description: "Audience that OIDC tokens must have" },
      "oidc-user": {
        valueHint: "CLAIM",
        description: "OIDC claim that holds the user name (default preferred_username)",
      },
      "oidc-require": {
        valueHint: "CLAIM=VALUE",
        description:
          "Admit only tokens with this claim, even without a user record; may be repeated",
        repeats: true,
      },
      "oidc-groups": {
        valueHint: "CLAIM",
        description: "OIDC claim that lists the user's groups (default groups)",
      },
      "oidc-role": {
        valueHint: "GROUP=ROLE",
        description: "Admit the members of this group with this role; may be repeated",
        repeats: true,
      },
      "oidc-max-role": {
        valueHint: "ROLE",
        description: "Highest role for the issuer's users, even with a user record (default admin)",
      },
      "oidc-prefix": { valueHint: "WORD", description: "Name the issuer's users WORD:NAME" },
      "oidc-web-client": {
        valueHint: "FILE",
        description: "File with the dashboard's OIDC client id and secret (default: the audience)",
      },
      "oidc-issuers": {
        valueHint: "JSON",
        description: "List of further OIDC issuers (nl help single-sign-on)",
        companions: {},
      },
    },
    helpGroup: "signOn",
    companions: { "oidc-issuer": "https://-", "oidc-audience": "-" },
    default: [],
    reloads: true,
  },
} as const;
