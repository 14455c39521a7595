import { ROLES } from "../../engine/security/identity.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { durationFlag } from "../cli/input/duration-flag.ts";
import { knownUsers, newNameNote } from "../cli/name-notes.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withClient } from "../connection/with-client.ts";
import { printValue } from "../print/print-value.ts";
import { shortTime } from "../print/short-time.ts";

export const tokenCreate = command({
  name: "create",
  summary: "Create an API token and print it; it cannot be shown again",
  operation: "Access.CreateToken",
  examples: [
    "nl token create",
    "nl token create --role viewer --ttl 30d",
    "nl token create --user ci --role submitter",
  ],
  args: {
    role: valueFlag("ROLE", `Role of the token: ${ROLES.join(", ")} (default: your own)`),
    ttl: valueFlag("TIME", "Lifetime (default 12h); never longer than your login"),
    note: valueFlag("TEXT", "Description of the token's purpose, shown by nl token ls"),
    user: valueFlag("NAME", "User to create the token for (default: you)"),
  },
  run: async (args, world) => {
    const lifetimeMillis = durationFlag("ttl", args.ttl ?? "12h");
    if (lifetimeMillis === 0) throw new UsageError("--ttl must be greater than zero", "12h");
    const request = {
      user: args.user ?? "",
      role: args.role ?? "",
      lifetimeMillis,
      note: args.note ?? "",
    };
    return withClient({ args, world }, async (client) => {
      const note = request.user && newNameNote("user", request.user, await knownUsers(client));
      const made = orFail(await client.createToken(request));
      const { token, user, role, expiresAt } = made;
      const until = new Date(expiresAt).toISOString();
      const data = { token, id: made.tokenId, user, role, expiresAt: until };
      printValue(token, data, { args, world });
      const end = shortTime(expiresAt);
      const revoke = asTyped(`nl token revoke ${made.tokenId}`, world.env);
      world.err(`${user} (${role}), expires ${end} UTC; to revoke it: ${revoke}\n${note}`);
    });
  },
});
