import { constants, fchmodSync, mkdirSync, openSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { writesUserCache } from "../../model/disk/user-cache.ts";
import { type Permissions, USER_CACHE } from "../../model/node/permissions.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { closing } from "../../storage/small-files/closing.ts";

const { O_DIRECTORY, O_NOFOLLOW } = constants;

/**
 * Creates a user's directory in a per-user volume. The user's jobs may run with any ID, so it is
 * writable by all, and its parent keeps the node's other accounts out.
 */
export function createUserVolume(root: string, principal: string): Result<string, string> {
  if (!principal.includes("/")) return err(`${root} is per user, but the job has no user`);
  const path = userVolumePath(root, principal);
  try {
    createDirectory(dirname(path), 0o700);
    createDirectory(path, 0o777);
    return ok(path);
  } catch (error) {
    return err(`cannot create ${path} (${(error as NodeJS.ErrnoException).code})`);
  }
}

/** The directory of `user-cache` that a task can write to, if any. */
export function userCacheOf(
  { spec, principal }: Pick<TaskRequest, "spec" | "principal">,
  readPermissions: () => Permissions,
): string | undefined {
  if (!writesUserCache(spec)) return undefined;
  const { volumes, perUserVolumes } = readPermissions();
  const root = volumes[USER_CACHE];
  if (root === undefined) return undefined;
  const path = perUserVolumes.includes(USER_CACHE) ? userVolumePath(root, principal) : root;
  return orNull(() => realpathSync(path)) ?? undefined;
}

const userVolumePath = (root: string, principal: string): string =>
  join(root, "users", principal.replaceAll("/", "-"));

function createDirectory(path: string, mode: number): void {
  mkdirSync(path, { recursive: true });
  using directory = closing(openSync(path, O_DIRECTORY | O_NOFOLLOW));
  fchmodSync(directory.fd, mode);
}
