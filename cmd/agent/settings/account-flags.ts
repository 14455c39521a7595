import { homedir, hostname } from "node:os";
import type { Account, Permissions } from "../../../engine/model/node/permissions.ts";
import { isUserId } from "../../../engine/model/users/user-ids.ts";
import { isUserName } from "../../../engine/security/user-name.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

type UnixUser = Pick<Account, "name" | "uid" | "gid" | "home">;

/** `owner` gets nl's own account, unless `--account` names another. */
export function accountFlags(
  args: SettingValues,
  owner: string | null = null,
): Pick<Permissions, "accounts" | "machine" | "shared"> {
  const accounts = (args.account ?? []).map(parseAccount);
  const principals = accounts.map(({ principal }) => principal);
  const twice = principals.find((principal, i) => principals.indexOf(principal) !== i);
  if (twice !== undefined) {
    throw new UsageError(`--account: ${twice} is listed twice`, "give each user one account");
  }
  if (owner !== null && !principals.includes(owner)) accounts.push(accountOf(owner, ownUser()));
  return { accounts, machine: hostname(), shared: (args.shared ?? []).map(parseShared) };
}

/** The account of this process. In a container it may have no name. */
export function ownUser(): UnixUser {
  const [uid, gid] = [process.getuid?.() ?? 0, process.getgid?.() ?? 0];
  return findUser(`${uid}`) ?? { name: process.env["USER"] ?? `${uid}`, uid, gid, home: homedir() };
}

export const ACCOUNT_SYNTAX = /^([^=]+)=(\w[\w.@$-]*)$/;

function parseAccount(text: string): Account {
  const [, user = "", name = ""] = ACCOUNT_SYNTAX.exec(text) ?? [];
  if (!isUserName(user)) {
    throw new UsageError(`--account: "${text}" is not USER=ACCOUNT`, "--account alice=alice");
  }
  const found = findUser(name);
  if (found === null) {
    throw new UsageError(`--account: this machine has no account ${name}`, "create it first");
  }
  const own = process.getuid?.();
  if (own === 0 || own === found.uid) return accountOf(`user/${user}`, found);
  throw new UsageError(
    `--account: only root can run jobs as ${name}`,
    `have ${name} run nl worker up, or run nl agent as root`,
  );
}

const accountOf = (principal: string, user: UnixUser): Account => ({
  ...user,
  principal,
  needsAdmin: user.uid === 0 || user.gid === 0 || user.uid === process.getuid?.(),
});

/** Uses `getent`, which also knows the accounts of a directory service. */
export function findUser(key: string): UnixUser | null {
  const getent = Bun.which("getent", { PATH: "/usr/bin:/bin" });
  if (getent === null) return null;
  const line = Bun.spawnSync([getent, "passwd", key]).stdout.toString();
  const [name = "", , uid, gid, , home = "/"] = line.split(":");
  const user = { name, uid: Number(uid), gid: Number(gid), home };
  return isUserId(user.uid) && isUserId(user.gid) ? user : null;
}

function parseShared(path: string): string {
  if (path.startsWith("/") && !path.split("/").includes("..")) return path;
  throw new UsageError(`--shared: ${path} is not an absolute path without ..`, "--shared /home");
}
