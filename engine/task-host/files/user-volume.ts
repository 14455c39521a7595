import { closeSync, constants, fchmodSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";

const { O_DIRECTORY, O_NOFOLLOW } = constants;

/**
 * Creates a user's directory in a per-user volume. The user's jobs may run with any ID, so it is
 * writable by all, and its parent keeps the node's other accounts out.
 */
export function createUserVolume(root: string, principal: string): Result<string, string> {
  if (!principal.includes("/")) return err(`${root} is per user, but the job has no user`);
  const parent = join(root, "users");
  const path = join(parent, principal.replaceAll("/", "-"));
  try {
    createDirectory(parent, 0o700);
    createDirectory(path, 0o777);
    return ok(path);
  } catch (error) {
    return err(`cannot create ${path} (${(error as NodeJS.ErrnoException).code})`);
  }
}

function createDirectory(path: string, mode: number): void {
  mkdirSync(path, { recursive: true });
  const descriptor = openSync(path, O_DIRECTORY | O_NOFOLLOW);
  try {
    fchmodSync(descriptor, mode);
  } finally {
    closeSync(descriptor);
  }
}
