import { X509Certificate } from "node:crypto";
import type { Client } from "../../../engine/client/client.ts";
import { type Args, listFlag, switchFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { asTyped, shellWord } from "../../cli/program-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import { credentialPaths, readPem } from "../../connection/connect.ts";
import { withClient } from "../../connection/with-client.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { resolveNodeId } from "../../nodes/resolve-node-id.ts";
import { type Printing, printRows } from "../../print/print.ts";
import { describePersonal } from "../../worker/describe-personal.ts";
import { saveOrigin, teamContextWith } from "../teams/team-context.ts";
import { obtainTeamCertificate } from "../teams/team-use.ts";

const FLAGS = {
  node: listFlag("ID", "Rotate this node's certificate without a restart; may be repeated"),
  authority: switchFlag("Start a CA rotation; both CAs are trusted until --finish"),
  finish: switchFlag("With --authority: finish the rotation and stop trusting the old CA"),
};

type CertsRotateArgs = Args<typeof FLAGS>;

export const certsRotate = command({
  name: "rotate",
  summary: "Rotate your certificate, a node's certificate, or the CA",
  operation: {
    "": "Access.RenewCertificate",
    "--node": "Upkeep.RenewNode",
    "--authority": "Upkeep.RotateAuthority",
  },
  examples: [
    "nl certs rotate",
    "nl certs rotate --node n1 --node n2",
    "nl certs rotate --authority",
    "nl certs rotate --authority --finish",
  ],
  args: FLAGS,
  run: (args, world) => {
    const nodes = args.node ?? [];
    const [isForAll, finish] = [args.authority === true, args.finish === true];
    if (finish && !isForAll) throw new UsageError("--finish needs --authority");
    if (isForAll && nodes.length > 0)
      throw new UsageError("--authority applies to all nodes and cannot be used with --node");
    return withClient({ args, world }, async (client) => {
      const rows = isForAll ? [await rotateAuthority(client, { finish, world })] : [];
      for (const name of nodes) {
        const id = await resolveNodeId(client, name);
        const { nodeId, serial, expiresAt } = orFail(await client.renewNode(id));
        rows.push({ holder: `node/${nodeId}`, id: serial, expiresAt });
      }
      // Also rotate the caller's certificate with the CA, or they would be locked out first.
      if (nodes.length === 0) rows.push(...(await rotateSelected(client, { args, world })));
      printRows(rows, PRINTING, { args, world });
    });
  },
});

type Row = { readonly holder: string; readonly id: string; readonly expiresAt: number };

const PRINTING: Printing<Row> = {
  columns: [
    { title: "HOLDER", value: ({ holder }) => holder },
    { title: "UNTIL", value: ({ expiresAt }) => new Date(expiresAt).toISOString().slice(0, 10) },
    { title: "ID", value: ({ id }) => id },
  ],
  data: ({ expiresAt, ...row }) => ({ ...row, expiresAt: new Date(expiresAt).toISOString() }),
  name: ({ id }) => id,
};

async function rotateAuthority(
  client: Client,
  { finish, world }: { readonly finish: boolean; readonly world: World },
): Promise<Row> {
  // Read first, because this connection may end with the old CA.
  const nodes = finish ? orFail(await client.listNodes()).nodes : [];
  const absent = nodes.filter(({ owner, liveness }) => owner && liveness !== "alive");
  const { fingerprint, expiresAt, ending } = orFail(await client.rotateAuthority({ finish }));
  const next = asTyped("nl certs rotate --authority --finish", world.env);
  if (finish) {
    world.err("the old CA was removed: credentials issued under it are no longer valid\n");
    world.err("save a new backup: restoring an older complete backup brings the old CA back\n");
    world.err("for plain snapshots, copy certs/ca-key.pem again: it has the new and old keys\n");
    if (absent.length > 0) {
      const up = asTyped("nl worker up", world.env);
      world.err(`cannot reach ${describePersonal(absent)}; each owner must run: ${up}\n`);
    }
  } else {
    const once = asTyped("nl certs rotate", world.env);
    world.err(`both CAs are now trusted. Each user must run: ${once}\n`);
    for (const { id, user } of ending)
      world.err(`  stops working when the old CA is removed: ${id} (${user})\n`);
    world.err(`Then remove the old CA: ${next}\n`);
  }
  return { holder: "authority", id: fingerprint, expiresAt };
}

/** A team's context also rotates the personal certificate, which would end with the old CA. */
async function rotateSelected(
  client: Client,
  io: CommandContext<CertsRotateArgs>,
): Promise<readonly Row[]> {
  const { args, world } = io;
  const selected = teamContextWith(pathsOf(io).cert, world.env);
  if (selected === null) return [await rotateOwn(client, io, [])];
  const { name, team, directory, origin } = selected;
  const flags = Object.entries(origin.context);
  const personal = { args: { ...args, ...origin.context }, world };
  const words = origin.name
    ? ["--context", origin.name]
    : flags.flatMap(([flag, value]) => [`--${flag}`, value]);
  const own = await withClient(personal, (old) => rotateOwn(old, personal, words));
  await withClient(personal, (renewed) => obtainTeamCertificate(renewed, team, directory));
  saveOrigin(name, { ...origin, serial: own.id }, world.env);
  const {
    user,
    shownId: id,
    expiresAt,
  } = orFail(await withClient(io, (asTeam) => asTeam.whoAmI()));
  return [own, { holder: `user/${user}`, id, expiresAt }];
}

const pathsOf = ({ args, world }: CommandContext<CertsRotateArgs>) =>
  credentialPaths(args, world, dataRoot(args.data, world.env));

/** Overwrites the credential files that were used for the request. In a hint, `flags` select them. */
async function rotateOwn(
  client: Client,
  io: CommandContext<CertsRotateArgs>,
  flags: readonly string[],
): Promise<Row> {
  const { args, world } = io;
  const { ca, cert: certificate, key } = pathsOf(io);
  const before = new X509Certificate(await readPem(certificate)).serialNumber.toLowerCase();
  const { createKeyRequest } = await import(
    "../../../engine/security/certificates/certificates.ts"
  );
  const files = await import("../../../engine/security/certificates/certificate-files.ts");
  const { requestPem, keyPem } = await createKeyRequest();
  const { certificatePem, caPem, serial, expiresAt } = orFail(
    await client.renewCertificate(requestPem),
  );
  const trusted = await files.saveFile(ca, caPem);
  const saved = trusted.ok
    ? await files.saveKeyedCertificate({ certificate, key }, { certificatePem, keyPem })
    : trusted;
  if (!saved.ok) {
    const sentence = `cannot write ${saved.error.path}: the existing certificate is unchanged`;
    throw nlFailure("refused", sentence, "free some disk space, then run the command again");
  }
  if (!args.authority) {
    const revoke = asTyped(
      ["nl certs revoke", before, ...flags.map(shellWord)].join(" "),
      world.env,
    );
    world.err(`the previous certificate remains valid until you run: ${revoke}\n`);
  }
  const { user } = orFail(await client.whoAmI());
  return { holder: `user/${user}`, id: serial, expiresAt };
}
