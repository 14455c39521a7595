import type { Client, Node } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { accountNeedsAdmin, machineName, REJOIN_WORKER } from "../../engine/model/jobs/here.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { stoppedSchedules } from "../cluster/report-losses.ts";

/** Call it before the change that removes them. No failure here may prevent a lockout. */
export async function listWorkers(client: Client, user: string): Promise<readonly Node[]> {
  const listed = await client.listNodes();
  return listed.ok ? listed.value.nodes.filter(({ owner }) => owner === `user/${user}`) : [];
}

export function reportRemovedWorkers(workers: readonly Node[], world: World): void {
  const up = asTyped("nl worker up", world.env);
  for (const { id } of workers) {
    world.err(
      `warning: this removes the personal worker ${id}; it returns only if its owner repeats ${up}\n`,
    );
  }
}

/** A worker has its own certificate, so it outlives its owner's. `user` is empty if it is unknown. */
export async function remainingWorkers(
  client: Pick<Client, "listNodes">,
  user: string,
): Promise<readonly string[]> {
  const listed = await client.listNodes();
  const workers = listed.ok ? listed.value.nodes.filter(({ owner }) => owner !== undefined) : [];
  const effect = (id: string) =>
    `still gets its owner's jobs and their secrets; if its machine is lost or untrusted: nl cluster leave ${id} --deadline 1s`;
  if (user === "" && workers.length > 0)
    return [`a personal worker (nl node ls) ${effect("NODE")}`];
  return workers
    .filter(({ owner }) => owner === `user/${user}`)
    .map(
      ({ id, labels }) =>
        `the personal worker ${id} on ${cleanLine(machineName(labels))} ${effect(id)}`,
    );
}

/** A worker records whether its owner is an administrator, and only its owner can update that. */
export function reportNewRole(workers: readonly Node[], role: string, world: World): void {
  const isAdmin = role === "admin";
  for (const { id, labels, owner = "" } of workers) {
    if (accountNeedsAdmin(labels, owner) === isAdmin) continue;
    const text = isAdmin
      ? `work from a token or certificate with a lower role may still run on the personal worker ${id} and gain the admin role there, until its owner repeats nl worker up`
      : `the personal worker ${id} requires the admin role, so it runs no more jobs; its owner must ${REJOIN_WORKER}`;
    world.err(`warning: ${asTyped(text, world.env)}\n`);
  }
}

/** For a new certificate with the admin role. An assigned role overrides it. */
export async function reportPromotion(client: Client, user: string, world: World): Promise<void> {
  const workers = await listWorkers(client, user);
  const listed = workers.length === 0 ? null : await client.listUsers();
  const isAssigned =
    listed?.ok && listed.value.users.some(({ name, role }) => name === user && role);
  if (!isAssigned) reportNewRole(workers, "admin", world);
}

/** A user who may submit jobs again does not get the removed workers back. */
export async function reportStillStopped(
  client: Client,
  user: string,
  world: World,
): Promise<void> {
  for (const text of await stoppedSchedules(client, user)) world.err(`warning: ${text}\n`);
}
