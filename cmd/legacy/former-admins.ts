import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { isOwnedBy } from "../../engine/model/constraints.ts";
import { FLOWS_LEVEL, FORMER_ADMIN_LEVEL } from "../../engine/model/feature-level.ts";
import { endOfAdminRights } from "../../engine/model/users/credential-validity.ts";
import { asFailure, orFail } from "../cli/nl-failure.ts";

type Reader = Pick<Client, "listCredentials" | "listUsers" | "listNodes" | "listSchedules">;

/** The server lists only current credentials. */
const AS_LISTED = { now: 0, trustedSince: 0 };

/** Lines about the schedules whose owners lose an administrator's rights once `level` has risen. */
export async function formerAdminWarnings(client: Reader, level: number): Promise<string[]> {
  if (level < FLOWS_LEVEL || level >= FORMER_ADMIN_LEVEL) return [];
  try {
    const owners = await formerAdmins(client);
    if (owners.size === 0) return [];
    return orFail(await client.listSchedules()).schedules.flatMap(({ principal, definition }) => {
      const owner = principal.replace(/^user\//, "");
      return owners.has(owner) ? [describeLoss(definition?.name ?? "", owner)] : [];
    });
  } catch (error) {
    const { message } = asFailure(error);
    return [cleanLine(`cannot list the schedules of former administrators: ${message}`)];
  }
}

async function formerAdmins(client: Reader): Promise<ReadonlySet<string>> {
  const { credentials } = orFail(await client.listCredentials());
  const names = [...Map.groupBy(credentials, ({ user }) => user)].flatMap(([name, held]) =>
    endOfAdminRights(held, AS_LISTED) === null ? [] : [name],
  );
  if (names.length === 0) return new Set();
  const { users } = orFail(await client.listUsers());
  const { nodes } = orFail(await client.listNodes());
  const servers = nodes.filter(({ roles }) => roles.includes("server"));
  const isUnaffected = (name: string): boolean =>
    users.some((user) => user.name === name && (user.role !== "" || user.disabled)) ||
    servers.some(({ labels }) => isOwnedBy(labels, `user/${name}`));
  return new Set(names.filter((name) => !isUnaffected(name)));
}

const describeLoss = (schedule: string, owner: string): string =>
  cleanLine(
    `at level ${FORMER_ADMIN_LEVEL}, schedule ${schedule} loses the rights of an administrator, ` +
      `because such a credential of ${owner} was revoked. It stops if it uses them, as for another ` +
      `user's secret. To keep them: nl user set ${owner} --role admin`,
  );
