import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { printRecord } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";

export const whoami = command({
  name: "whoami",
  summary: "Show your user name, your role and when your credential expires",
  operation: "Access.WhoAmI",
  examples: ["nl whoami", "nl whoami -o json"],
  run: usingClient(async (client, { args, world }) => {
    const me = orFail(await client.whoAmI());
    const {
      user,
      role,
      shown: credentialKind,
      shownId: credentialId,
      shownRole: credentialRole,
    } = me;
    const until = new Date(me.expiresAt).toISOString();
    const fields = [
      ["user", user] as const,
      ...(me.person ? [["person", me.person] as const] : []),
      [
        "role",
        role === credentialRole
          ? role
          : `${role} (the ${credentialKind} has the role ${credentialRole})`,
      ] as const,
      ["by", `${credentialKind} ${credentialId}`] as const,
      ["until", shortTime(me.expiresAt)] as const,
    ];
    const data = {
      user,
      ...(me.person && { person: me.person }),
      role,
      by: credentialKind,
      id: credentialId,
      shownRole: credentialRole,
      expiresAt: until,
    };
    printRecord({ fields, data, name: user }, { args, world });
  }),
});
