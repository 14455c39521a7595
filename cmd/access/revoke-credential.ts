import type { Client, Credential } from "../../engine/client/client.ts";
import { offerNearest } from "../../engine/lib/text/nearest.ts";
import { isInvitation } from "../../engine/model/users/invitation.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { remainingWorkers } from "./worker-effects.ts";

/** `id` includes its kind, as the cluster lists it. An unlisted id may be a typo. */
export async function revokeCredential(
  client: Pick<Client, "revokeCredential" | "listCredentials" | "listNodes">,
  id: string,
  world: Pick<World, "err" | "env">,
): Promise<void> {
  orFail(await client.revokeCredential(id));
  const listed = await client.listCredentials();
  const credentials = listed.ok ? listed.value.credentials : [];
  const record = credentials.find((one) => one.id === id);
  const what = id.replace("/", " ");
  // A credential that was revoked but never issued has no user.
  const user = record?.user ?? "";
  const isListed = !listed.ok || user !== "";
  const valid = credentials.filter(({ revoked }) => !revoked);
  const offer = offerNearest(
    what,
    valid.map((one) => one.id.replace("/", " ")),
  );
  const warning = isListed
    ? ""
    : "; warning: the cluster has no record of it, so if it was mistyped, the intended one is " +
      `still valid${offer}`;
  world.err(`${what} revoked${warning}\n`);
  const used = record ? usedInvitation(record, credentials) : [];
  const mayHaveWorkers = id.startsWith("certificate/") || used.length > 0;
  const workers = mayHaveWorkers ? await remainingWorkers(client, user) : [];
  for (const text of [...used, ...workers]) world.err(`warning: ${asTyped(text, world.env)}\n`);
}

/** Using an invitation revokes it in its user's name, and issues a certificate that outlives it. */
function usedInvitation(record: Credential, credentials: readonly Credential[]): readonly string[] {
  const { user, principal, createdAt } = record;
  if (!isInvitation(record) || principal !== `user/${user}`) return [];
  const later = credentials.filter((one) => one.user === user && one.createdAt >= createdAt);
  // An administrator can also revoke an unused link for her own name.
  if (!later.some(({ note }) => note.startsWith("invited"))) return [];
  const commands = later
    .filter(({ revoked }) => !revoked)
    .map(({ id }) => `nl ${id.replace(/^certificate/, "certs").replace("/", " revoke ")}`);
  const text = "the link has already been used, so revoking it ends no access";
  if (commands.length === 0) return [text];
  return [
    `${text}; to revoke the credentials that ${user} has received since: ${commands.join("; ")}`,
  ];
}
