import { err, ok, type Result } from "../../../lib/result.ts";
import type { Account } from "../../../model/node/permissions.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { SYSTEM_PATH } from "./system-path.ts";

type Groups = Result<readonly number[], string>;

/**
 * Programs do the lookup, because a directory service can block. `getent` comes first: some
 * versions of `id` confuse accounts that share an id.
 */
const LOOK_UP = 'id -u -- "$0" && { getent initgroups "$0" || { echo "$0"; id -G -- "$0"; }; }';
const LOOKUP_MILLIS_MAX = 60_000;
/** Saves a lookup for each element of an array. */
const KEEP_MILLIS = 1000;

const recent = new Map<string, Promise<Groups>>();

/** Adds the groups to a launch that switches to another account. */
export async function withAccountGroups(launch: TaskLaunch): Promise<Result<TaskLaunch, string>> {
  const { account } = launch;
  if (account === undefined || account.uid === process.getuid?.()) return ok(launch);
  const groups = await accountGroups(account);
  return groups.ok ? ok({ ...launch, groups: groups.value }) : groups;
}

export function accountGroups(account: Account): Promise<Groups> {
  const key = `${account.name}:${account.uid}:${account.gid}`;
  const forget = (): void => void setTimeout(() => recent.delete(key), KEEP_MILLIS).unref();
  const lookup = recent.get(key) ?? lookUp(account).finally(forget);
  recent.set(key, lookup);
  return lookup;
}

async function lookUp({ name, uid, gid }: Account): Promise<Groups> {
  const child = Bun.spawn(["/bin/sh", "-c", LOOK_UP, name], {
    cwd: "/",
    env: { PATH: SYSTEM_PATH },
    stderr: "ignore",
    timeout: LOOKUP_MILLIS_MAX,
  });
  const text = (await child.exited) === 0 ? await child.stdout.text() : "";
  const start = `${uid}\n${name}`;
  if (!text.startsWith(start)) {
    return err(`here: this node finds no account ${name} with id ${uid}: check nl agent --account`);
  }
  const groups = text.slice(start.length).match(/\d+/g) ?? [];
  return ok([...new Set([gid, ...groups.map(Number)])]);
}
