import type { Role } from "../../engine/security/identity.ts";
import { type Access, TABLE } from "../../engine/security/roles.ts";

const COLUMNS: readonly Role[] = ["viewer", "submitter", "operator", "admin"];
const SIGNS: Readonly<Record<Access, string>> = { all: "yes", own: "own", none: "-" };
const NAME_WIDTH = 32;

const line = (name: string, cells: readonly string[]): string =>
  `  ${name.padEnd(NAME_WIDTH)}${cells.map((cell) => cell.padEnd(11)).join("")}`.trimEnd();

/** The table that makes the checks, but for what only nodes ask each other. */
const rows = TABLE.filter(({ grants }) => COLUMNS.some((role) => grants[role] !== undefined)).map(
  ({ operation, grants }) =>
    line(
      operation,
      COLUMNS.map((role) => SIGNS[grants[role] ?? "none"]),
    ),
);

export const ROLE_TABLE = `Roles

  nl certs issue --user ann --role submitter   a folder, with which ann comes in
  nl token create --role viewer --ttl 30d      for curl and other programs
  nl user set ann --role operator              another role, at once
  nl user disable ann                          she may do nothing any more

What each role may do:

${line("", COLUMNS)}
${rows.join("\n")}

Own: jobs that they have submitted; tokens and certificates that name them.

Without the admin role, a token or browser session lists and revokes only itself,
and a certificate only credentials of its user that are no stronger than it is.
No credential creates one with a higher role, and what a token or login creates
ends no later than it does.

Somebody's role is that of nl user set, and without one that of the certificate
or token they show. A token that was made for less than its user may do stays so.
Who is disabled, or shows what has expired or was revoked, may do nothing.
nl whoami says how the cluster sees you.
`;
