import { rmdirSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { ROLES } from "../../../engine/security/identity.ts";
import { type Args, requiredValue, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { knownUsers, newNameNote } from "../../cli/name-notes.ts";
import { programName } from "../../cli/program-name.ts";
import { shortTime } from "../../print/short-time.ts";
import { obtainIdentity, rejectExistingIdentity } from "../obtain-identity.ts";
import { certificateUser } from "../user-name.ts";
import { reportPromotion } from "../worker-effects.ts";
import { withCredentialsOrServerKey } from "./server-owner.ts";

const FLAGS = {
  user: valueFlag("NAME", "User to issue the certificate for"),
  role: valueFlag("ROLE", `Role: ${ROLES.join(", ")}`),
  out: valueFlag("DIR", "Output directory (default: the user's name)"),
  note: valueFlag("TEXT", "Description of the certificate's purpose"),
  dir: valueFlag(
    "DIR",
    "Use the CA key of the server in this directory instead of your certificate",
  ),
};

export type CertsIssueArgs = Args<typeof FLAGS>;

export const certsIssue = command({
  name: "issue",
  summary: "Issue a user certificate; the private key is generated locally",
  operation: "Access.IssueCertificate",
  examples: [
    "nl certs issue --user alice --role operator",
    "nl certs issue --user ci --role submitter --out ci-certs --note 'build server'",
    "nl certs issue --user boss --role admin --dir /var/lib/nl/n1",
  ],
  args: FLAGS,
  run: async (args, world) => {
    const user = requiredValue("user", args.user, "for example: --user alice");
    const role = requiredValue("role", args.role, "see: nl help roles");
    const directory = resolve(args.out ?? user);
    rejectExistingIdentity(directory);
    // Create the directory first, so that no certificate is issued that cannot be saved.
    const created = await mkdir(directory, { recursive: true, mode: 0o700 });
    return withCredentialsOrServerKey({ args, world }, async (client, server) => {
      const origin =
        server && `with the CA key of ${server.nodeId}, by ${certificateUser(world.env)}`;
      const note = args.note ?? origin ?? "";
      const userNote = newNameNote("user", user, await knownUsers(client));
      const sign = (requestPem: string) =>
        client.issueCertificate({ user, role, requestPem, note });
      const hint = "free some disk space, then issue a new certificate: --out DIR";
      const { serial, expiresAt } = await obtainIdentity(directory, sign, hint);
      world.out(`${directory}\n`);
      const end = shortTime(expiresAt);
      if (origin !== null) world.err(`issued ${origin}\n`);
      world.err(
        `${user} (${role}), serial ${serial}, expires ${end} UTC.\n` +
          "Give this directory to the user, who can then run:\n" +
          "  export NL_CA=DIR/ca.pem NL_CERT=DIR/client.pem NL_KEY=DIR/client-key.pem\n" +
          `  ${programName(world.env)} --addr HOST:PORT whoami\n${userNote}`,
      );
      if (role === "admin") await reportPromotion(client, user, world);
    }).catch((cause: unknown) => {
      if (created !== undefined) orNull(() => rmdirSync(directory));
      throw cause;
    });
  },
});
