import type { Result } from "../../lib/result.ts";
import { NO_PERMISSIONS, type Permissions } from "../../model/node/permissions.ts";
import { readHandoff, writeHandoff } from "./agent-handoff.ts";

const FILE = "permissions.json";

export const writePermissions = (
  directory: string,
  permissions: Permissions,
): Result<void, string> => writeHandoff(directory, FILE, permissions);

/** An unreadable file grants no permissions. */
export const readPermissions = (directory: string): Permissions => ({
  ...NO_PERMISSIONS,
  ...readHandoff<Permissions>(directory, FILE),
});
