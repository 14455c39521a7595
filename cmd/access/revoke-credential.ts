import type { Client } from "../../engine/client/client.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";

/** `id` with its kind, as the cluster lists it. What is on no list may be a slip of the pen. */
export async function revokeCredential(client: Client, id: string, world: World): Promise<void> {
  orFail(await client.revokeCredential(id));
  const listed = await client.listCredentials();
  const what = id.replace("/", " ");
  // Whom it names was never said.
  const isListed =
    !listed.ok || listed.value.credentials.some((one) => one.id === id && one.user !== "");
  const doubt = isListed
    ? ""
    : "; but it is on no list: if it was mistyped, the right one is still good";
  world.err(`${what} revoked${doubt}\n`);
}
