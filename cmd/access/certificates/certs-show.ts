import { X509Certificate } from "node:crypto";
import { orNull } from "../../../engine/lib/result.ts";
import { identify } from "../../../engine/security/identity.ts";
import { datesOf } from "../../../engine/security/presented-credential.ts";
import { caFingerprint } from "../../../engine/security/tokens/join-token.ts";
import { command } from "../../cli/command.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import { credentialPaths, readPem } from "../../connection/connect.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { printRecord } from "../../print/print.ts";

export const certsShow = command({
  name: "show",
  summary: "Show the identity and expiry of your client certificate",
  operation: "local",
  examples: ["nl certs show", "nl certs show --cert alice/client.pem"],
  run: async (args, world) => {
    const root = dataRoot(args.data, world.env);
    const { cert: file, ca } = credentialPaths(args, world, root);
    const pem = await readPem(file);
    const certificate = orNull(() => new X509Certificate(pem));
    if (certificate === null) throw notAUser(file);
    const clusterId = /^O=(.+)$/m.exec(certificate.subject)?.[1] ?? "";
    const named = identify(certificate.raw, clusterId);
    if (!named.ok || named.value.kind !== "user") throw notAUser(file);
    const { name: user, role } = named.value;
    const { id: serial, expiresAt } = datesOf(certificate);
    const until = new Date(expiresAt).toISOString();
    // A new user needs the fingerprint to verify this cluster.
    const fingerprint = caFingerprint(await readPem(ca));
    const data = { fingerprint, user, role, cluster: clusterId, serial, expiresAt: until, file };
    const fields = [
      ...[["user", user] as const, ["role", role] as const, ["cluster", clusterId] as const],
      ...[["until", until.slice(0, 10)] as const, ["serial", serial] as const],
      ...[["authority", fingerprint] as const, ["file", file] as const],
    ];
    printRecord({ fields, data, name: serial }, { args, world });
  },
});

const notAUser = (file: string): NlFailure =>
  nlFailure(
    "unauthenticated",
    `${file} is not a user certificate`,
    "specify one with --cert, or ask an administrator to run: nl certs issue",
  );
