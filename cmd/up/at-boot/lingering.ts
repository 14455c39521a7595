import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Result } from "../../../engine/lib/result.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import type { World } from "../../cli/world.ts";

/** With lingering, systemd starts a user's manager at boot, and keeps it after a logout. */

const ownUid = (): string => `${process.getuid?.()}`;

/** `list-users` also queries each user, and can fail while one logs out. */
export const hasLoginManager = (env: World["env"]): boolean =>
  runTool(["loginctl", "list-seats"], env).ok;

export function isLingering(env: World["env"]): boolean {
  const output = runTool(["loginctl", "show-user", ownUid(), "--property=Linger", "--value"], env);
  return output.ok && output.value.trim() === "yes";
}

export const enableLingering = (env: World["env"]): Result<unknown, string> =>
  runTool(["loginctl", "--no-ask-password", "enable-linger", ownUid()], env);

/** Does nothing while the user has other services that start at boot. */
export function releaseLingering(unitDirectory: string, env: World["env"]): void {
  const isInUse = ["default", "timers", "sockets"]
    .map((target) => join(unitDirectory, `${target}.target.wants`))
    .some((directory) => existsSync(directory) && readdirSync(directory).length > 0);
  if (!isInUse) runTool(["loginctl", "--no-ask-password", "disable-linger", ownUid()], env);
}
