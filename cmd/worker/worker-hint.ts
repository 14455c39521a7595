import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";

/** Follows a login. It only names the command, because a worker needs the user's consent. */
export function printWorkerHint(role: string, world: World): void {
  if (role === "viewer" || process.platform !== "linux") return;
  const up = asTyped("nl worker up", world.env);
  world.err(`to run jobs with --here under your own account on this machine: ${up}\n`);
}
