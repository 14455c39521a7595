import { posix } from "node:path";
import { Readable } from "node:stream";
import type Dockerode from "dockerode";
import { readTar } from "../../../blobs/formats/read-tar.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { isUserId, USER_ID_MAX } from "../../../model/users/user-ids.ts";
import type { Ids } from "../../files/job-directory.ts";
import { type IdLookup, rejectIds } from "../allowed-ids.ts";
import { NOBODY_ID, type StartFailure, type TaskLaunch } from "../task-driver.ts";
import { ContainerRemoved, isNotFound } from "./failure.ts";
import { isBeingRemoved } from "./pruned.ts";

const PASSWD = "/etc/passwd";
const GROUP = "/etc/group";
const IMAGES_MAX = 64;
const LINKS_MAX = 5;
const PASSWD_BYTES_MAX = 1024 * 1024;

type UserLaunch = Pick<TaskLaunch, "uid" | "gid"> & { readonly spec: Pick<JobSpec, "user"> };

/** The user in Docker's syntax. An image that would run as root runs as nobody. */
export function chosenUser(launch: UserLaunch, imageUser: string): string {
  if (keepsImageUser(launch, imageUser)) return imageUser;
  return launch.spec.user || `${launch.uid}:${launch.gid}`;
}

const keepsImageUser = ({ spec }: UserLaunch, imageUser: string): boolean =>
  spec.user === "" && imageUser !== "" && !isRoot(imageUser);

/** The IDs of a user in Docker's syntax. `checkedUser` rejects a name that the image lacks. */
export function userIds(user: string, { passwd, group }: Accounts): Ids {
  const [name = "", groupName = ""] = user.split(":");
  const gid = groupName === "" ? idOf(rowOf(passwd, name)?.[3]) : idIn(group, groupName);
  return { uid: idIn(passwd, name) ?? 0, gid: gid ?? 0 };
}

/**
 * Like `checkedUser`, for a rootless daemon. It maps 0 to nl's own account, so a job runs as 0 where
 * it would otherwise run as that account. No other ID belongs to an account of the node.
 */
export function rootlessUser(
  imageUser: string,
  accounts: Accounts,
  launch: UserLaunch & Pick<TaskLaunch, "mayBeRoot" | "isOwnAccount">,
): Result<string, StartFailure> {
  if (!launch.isOwnAccount) return allowedUser(chosenUser(launch, imageUser), accounts, launch);
  if (!keepsImageUser(launch, imageUser)) return ok("0:0");
  return allowedUser(imageUser, accounts, { ...launch, gid: NOBODY_ID });
}

/** Docker also parses `00` and `+0` as root. */
const isRoot = (user: string): boolean => /^(root|[+-]?0+)(:|$)/.test(user);

/** The account files of an image. */
type Accounts = { readonly passwd: string; readonly group: string };

/** Caches the accounts of images by image ID. Any name in them, even a number, may map to root. */
export class ImageUsers {
  readonly #known = new Map<string, Accounts>();

  cached(imageId: string): Accounts | undefined {
    return this.#known.get(imageId);
  }

  /** `container` must have no job mounts, which could hide the files that the daemon reads. */
  async accounts(
    container: Dockerode.Container,
    imageId: string,
  ): Promise<Result<Accounts, StartFailure>> {
    const known = this.#known.get(imageId);
    if (known !== undefined) return ok(known);
    const passwd = await readText(container, PASSWD);
    const group = passwd === null ? null : await readText(container, GROUP);
    if (passwd === null || group === null) {
      return rejected(
        `cannot read ${passwd === null ? PASSWD : GROUP} in the image: fix the image`,
      );
    }
    // The daemon reports a missing container like a missing file.
    if ((passwd === "" || group === "") && isBeingRemoved(await container.inspect()))
      throw new ContainerRemoved();
    const [oldest] = this.#known.keys();
    if (this.#known.size >= IMAGES_MAX && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(imageId, { passwd, group });
    return ok({ passwd, group });
  }
}

/** Like `allowedUser`, and for a job with a shared mount without another account's or group's ID. */
export async function checkedUser(
  wanted: string,
  accounts: Accounts,
  launch: Pick<TaskLaunch, "uid" | "gid" | "mayBeRoot" | "allowedIds">,
  lookup?: IdLookup,
): Promise<Result<string, StartFailure>> {
  const user = allowedUser(wanted, accounts, launch);
  const { allowedIds } = launch;
  if (!user.ok || allowedIds === undefined) return user;
  const { uids, gids, otherGids } = possibleIds(user.value, accounts);
  const foreign = await rejectIds({ uids, gids }, allowedIds, lookup);
  if (foreign !== null) return err(foreign);
  // Root is allowed, and owns set-uid files that can take any group.
  if (uids.every((uid) => uid === 0)) return user;
  if ((await rejectIds({ uids: [], gids: otherGids }, allowedIds, lookup)) === null) return user;
  // With an explicit group, Docker adds no supplementary groups.
  const alone = `${user.value.split(":")[0]}:${gids[0]}`;
  return checkedUser(alone, accounts, launch, lookup);
}

/** Runtimes differ in whether a number is an ID or a name in the image, so both count. */
function possibleIds(user: string, { passwd, group }: Accounts) {
  const [name = "", groupName = ""] = user.split(":");
  const idsIn = (file: string, key: string): readonly number[] => [
    ...(isNumber(key) ? [Number(key)] : []),
    ...rowsOf(file).flatMap((row) => (row[0] === key ? [idOf(row[2])] : [])),
  ];
  const uids = idsIn(passwd, name);
  if (groupName !== "") return { uids, gids: idsIn(group, groupName), otherGids: [] };
  const rows = rowsOf(passwd).filter((row) => isRowOf(row, name));
  const names = new Set(rows.map(([own]) => own));
  const otherGids = rowsOf(group)
    .filter(([, , , members = ""]) => members.split(",").some((one) => names.has(one)))
    .map(([, , id]) => idOf(id));
  return { uids, gids: rows.map(([, , , gid]) => idOf(gid)), otherGids };
}

/**
 * The user to pass to Docker instead of `user`. If the node does not allow root and Docker would
 * add group 0, as it does for a uid that the image does not know, another group is specified.
 */
export function allowedUser(
  user: string,
  accounts: Accounts,
  launch: Pick<TaskLaunch, "uid" | "gid" | "mayBeRoot">,
): Result<string, StartFailure> {
  const [name = "", group = ""] = user.split(":");
  const uid = isRoot(name) ? 0 : idIn(accounts.passwd, name);
  if (uid === null)
    return rejected(`the image has no user ${name}: --user also accepts a numeric ID`);
  if (uid === 0 && launch.uid !== 0) return isRootThere(`user ${name}`, "1000");
  if (!isUserId(uid)) return outOfRange(name);
  if (launch.mayBeRoot) return ok(user);
  if (group === "") return withoutGroupZero(name, accounts, launch.gid);
  const gid = isRoot(group) ? 0 : idIn(accounts.group, group);
  if (gid === null) return rejected(`the image has no group ${group}: --user also accepts UID:GID`);
  if (gid === 0) return isRootThere(`group ${group}`, `${name}:1000`);
  return isUserId(gid) ? ok(user) : outOfRange(group);
}

function withoutGroupZero(
  name: string,
  { passwd, group }: Accounts,
  otherGid: number,
): Result<string, StartFailure> {
  const isTheirs = ([own, , id]: readonly string[]): boolean =>
    isNumber(name) ? idOf(id) === Number(name) : own === name;
  const [account = name, , , primary] = rowsOf(passwd).find(isTheirs) ?? [];
  const gid = idOf(primary);
  if (!isUserId(gid)) return outOfRange(name);
  if (gid === 0) return ok(`${name}:${otherGid}`);
  const isMember = rowsOf(group).some(
    ([, , id, members = ""]) => idOf(id) === 0 && members.split(",").includes(account),
  );
  // With an explicit group, Docker adds no supplementary groups.
  return ok(isMember ? `${name}:${gid}` : name);
}

const isRootThere = (subject: string, other: string): Result<never, StartFailure> =>
  rejected(
    `the ${subject} is root, which this node does not allow: choose another, such as --user ${other}`,
  );

const outOfRange = (name: string): Result<never, StartFailure> =>
  rejected(
    `${name} has an ID above ${USER_ID_MAX} in the image: choose another, such as --user 1000:1000`,
  );

const rejected = (detail: string): Result<never, StartFailure> =>
  err({ kind: "not-started", detail });

const rowsOf = (file: string): readonly (readonly string[])[] =>
  file
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "")
    .map((line) => line.split(":"));

const isNumber = (text: string): boolean => /^\+?\d+$/.test(text);

/** The first line with that name or ID wins, as in runc. */
const rowOf = (file: string, name: string): readonly string[] | undefined =>
  rowsOf(file).find((row) => isRowOf(row, name));

const isRowOf = ([own, , id]: readonly string[], name: string): boolean =>
  own === name || (isNumber(name) && idOf(id) === Number(name));

/** A non-numeric ID is 0, as in runc. */
const idOf = (field = ""): number => (isNumber(field) ? Number(field) : 0);

/** Returns null if the file has no such name. */
function idIn(file: string, name: string): number | null {
  const row = rowOf(file, name);
  if (row !== undefined) return idOf(row[2]);
  return isNumber(name) ? Number(name) : null;
}

/** Reads a file of a container that has not started. Empty if missing, null if unreadable. */
async function readText(container: Dockerode.Container, path: string): Promise<string | null> {
  let current = path;
  for (let link = 0; link < LINKS_MAX; link += 1) {
    const entry = await readEntry(container, current);
    if (entry === null) return "";
    if (entry === "too-large") return null;
    if (entry.linkTo === "") return entry.text;
    current = posix.resolve(posix.dirname(current), entry.linkTo);
  }
  return null;
}

type Entry = { readonly text: string; readonly linkTo: string };

/** The file arrives as a tar with one entry. An oversized file is not fetched completely. */
async function readEntry(
  container: Dockerode.Container,
  path: string,
): Promise<Entry | "too-large" | null> {
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of await container.getArchive({ path })) {
      chunks.push(Buffer.from(chunk));
      size += chunk.length;
      if (size > PASSWD_BYTES_MAX) return "too-large";
    }
  } catch (error) {
    if (isNotFound(error)) return null;
    throw error;
  }
  for await (const { kind, target, content } of readTar(Readable.from(chunks))) {
    const text = Buffer.concat(await Array.fromAsync(content())).toString();
    return { text, linkTo: kind === "symlink" ? target.toString() : "" };
  }
  return null;
}
