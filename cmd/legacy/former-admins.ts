import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { localDate } from "../../engine/lib/time/local-time.ts";
import { FLOWS_LEVEL, FORMER_ADMIN_LEVEL } from "../../engine/model/feature-level.ts";
import { isOwnedBy } from "../../engine/model/jobs/constraints.ts";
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
    const { schedules } = orFail(await client.listSchedules());
    return [...owners].flatMap(([owner, endsAt]) => {
      const own = schedules.filter(({ principal }) => principal === `user/${owner}`);
      const names = own.map(({ definition }) => definition?.name).join(", ");
      return own.length === 0 ? [] : describeLoss(names, owner, endsAt);
    });
  } catch (error) {
    const { message } = asFailure(error);
    return [cleanLine(`cannot list the schedules of former administrators: ${message}`)];
  }
}

/** The time at which each loses the rights, or 0 if she does at once. */
async function formerAdmins(client: Reader): Promise<ReadonlyMap<string, number>> {
  const { credentials } = orFail(await client.listCredentials());
  const ends = [...Map.groupBy(credentials, ({ user }) => user)].flatMap(([name, held]) => {
    const endsAt = endOfAdminRights(held, AS_LISTED);
    return endsAt === null ? [] : [[name, endsAt] as const];
  });
  if (ends.length === 0) return new Map();
  const { users } = orFail(await client.listUsers());
  const { nodes } = orFail(await client.listNodes());
  const servers = nodes.filter(({ roles }) => roles.includes("server"));
  const isUnaffected = (name: string): boolean =>
    users.some((user) => user.name === name && (user.role !== "" || user.disabled)) ||
    servers.some(({ labels }) => isOwnedBy(labels, `user/${name}`));
  return new Map(ends.filter(([name]) => !isUnaffected(name)));
}

const describeEnd = (endsAt: number): string =>
  endsAt === 0 ? "" : ` on ${localDate(endsAt, "UTC")}, when the last valid credential expires`;

/** An assigned role also promotes the user's lower certificates, so it is not the first remedy. */
const describeLoss = (schedules: string, owner: string, endsAt: number): string =>
  cleanLine(
    `at level ${FORMER_ADMIN_LEVEL}, these schedules lose the rights of an administrator` +
      `${describeEnd(endsAt)}, because an administrator's credential of ${owner} was revoked: ${schedules}. ` +
      "A schedule stops only if it uses them, as for another user's secret. " +
      "To keep it running, take it over (nl help teams). " +
      `Only if ${owner} should still be an administrator: nl user set ${owner} --role admin`,
  );
