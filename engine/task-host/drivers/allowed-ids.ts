import { readFile } from "node:fs/promises";
import { err, ok, type Result } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { isRestricted, privilegedPrincipal } from "../../model/jobs/restricted.ts";
import type { Account, Permissions } from "../../model/node/permissions.ts";
import { isUserId } from "../../model/users/user-ids.ts";
import { type ArgumentRule, SET_UID_RULES } from "./seccomp/seccomp-rules.ts";
import { type AllowedIds, NOBODY_ID, type StartFailure, type TaskLaunch } from "./task-driver.ts";

/**
 * A job can read a shared mount as its user and group, and leave set-uid or set-gid files in it. It
 * must therefore not run with the ID of another account or group of this node.
 */

export type IdRanges = Pick<AllowedIds, "uids" | "gids">;

/** The fields of an entry; null if there is none. An error means that it is unknown. */
export type IdLookup = (
  database: "passwd" | "group",
  id: number,
) => Promise<Result<readonly string[] | null, string>>;

const LOOKUP_MILLIS = 10_000;
/** The exit code of `getent` for a key without an entry. */
const NOT_FOUND = 2;

/** Undefined if the job may use any ID. `assigned` is a user that the node chose for the job. */
export function allowedIds(
  { spec, principal }: { readonly spec: JobSpec; readonly principal: string },
  { owner, accounts, rootUser, uids, gids }: Permissions,
  assigned: Pick<Account, "uid" | "gid"> | null = null,
): AllowedIds | undefined {
  const isOwner = owner?.principal === privilegedPrincipal(spec, principal);
  if (spec.volumes.length === 0 || isOwner) return undefined;
  const account = accounts.find(
    (one) => one.principal === principal && !(one.needsAdmin && isRestricted(spec)),
  );
  const common = rootUser ? [NOBODY_ID, 0] : [NOBODY_ID];
  const own = [account, assigned].flatMap((user) => user ?? []);
  return {
    uids: [...common, ...uids, ...own.map(({ uid }) => uid)],
    gids: [...common, ...gids, ...own.map(({ gid }) => gid)],
    account,
  };
}

/**
 * Additions to the system call filter. Unless nl is root, a task's files may belong to nl's own
 * account, which a set-uid file in a shared mount would give to every user of the node.
 */
export function sharedMountRules(
  { spec, allowedIds: allowed }: Pick<TaskLaunch, "spec" | "allowedIds">,
  ownUid = process.getuid?.(),
): readonly ArgumentRule[] {
  const writes = spec.volumes.some(({ readOnly }) => !readOnly);
  return writes && allowed !== undefined && ownUid !== 0 ? SET_UID_RULES : [];
}

/** Null if the job may run with all of these IDs. */
export async function rejectIds(
  wanted: IdRanges,
  allowed: AllowedIds | undefined,
  lookup: IdLookup = lookUpId,
): Promise<StartFailure | null> {
  if (allowed === undefined) return null;
  const { account } = allowed;
  const foreign: string[] = [];
  for (const [kind, database, id] of unlisted(wanted, allowed)) {
    const entry = isUserId(id) ? await lookup(database, id) : err("it is out of range");
    if (!entry.ok) return rejection(`cannot look up ${kind} ${id}: ${entry.error}`, allowed, []);
    if (entry.value === null || (kind === "gid" && hasMember(entry.value, account))) continue;
    foreign.push(`${kind}=${id}`);
  }
  if (foreign.length === 0) return null;
  const ids = foreign.map((id) => id.replace("=", " ")).join(" and ");
  const why = `a job with a volume cannot run as ${ids}, which another account or group of this node has`;
  return rejection(why, allowed, foreign);
}

function* unlisted(wanted: IdRanges, { uids, gids }: IdRanges) {
  for (const id of new Set(wanted.uids))
    if (!uids.includes(id)) yield ["uid", "passwd", id] as const;
  for (const id of new Set(wanted.gids))
    if (!gids.includes(id)) yield ["gid", "group", id] as const;
}

const hasMember = (
  [, , , members = ""]: readonly string[],
  account: Account | undefined,
): boolean => account !== undefined && members.split(",").includes(account.name);

function rejection(why: string, { account }: AllowedIds, foreign: readonly string[]): StartFailure {
  const { uid, gid } = account ?? { uid: NOBODY_ID, gid: NOBODY_ID };
  const words = new Set(foreign.map((id) => (id.endsWith("=0") ? "root-user" : id)));
  const grant = words.size === 0 ? "" : `, or nl agent --allow ${[...words].join(",")}`;
  return { kind: "not-started", detail: `user: ${why}: use --user ${uid}:${gid}${grant}` };
}

/** Uses `getent`, which also knows the entries of a directory service, or else the file. */
export const lookUpId: IdLookup = async (database, id) => {
  const getent = Bun.which("getent", { PATH: "/usr/bin:/bin" });
  try {
    if (getent === null) {
      const lines = (await readFile(`/etc/${database}`, "utf8")).split("\n");
      return ok(lines.map((line) => line.split(":")).find((row) => row[2] === `${id}`) ?? null);
    }
    const options = { stderr: "ignore", timeout: LOOKUP_MILLIS } as const;
    const child = Bun.spawn([getent, database, `${id}`], options);
    const [line, exitCode] = await Promise.all([child.stdout.text(), child.exited]);
    if (exitCode === NOT_FOUND) return ok(null);
    return exitCode === 0 ? ok(line.trim().split(":")) : err(`getent exited with ${exitCode}`);
  } catch (error) {
    return err(String(error));
  }
};
