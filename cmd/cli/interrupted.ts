import type { World } from "./world.ts";

/** The person pressed Ctrl-C and the work was given up: exit 130, after one line of what is left. */
export class Interrupted extends Error {}

/** Why work is given up without a person who wants to hear of it: `nl run … | head -1` has its line. */
export const UNREAD = new Interrupted("nobody reads the output any more");

/**
 * For work that is wanted whether its report is read or not: `nl up 2>&1 | head -1` starts a cluster. A
 * person interrupts it all the same.
 */
export function alsoUnread(world: World): World {
  const { interrupted } = world;
  const controller = new AbortController();
  const tell = (): void => {
    if (interrupted.reason !== UNREAD) controller.abort(interrupted.reason);
  };
  interrupted.addEventListener("abort", tell, { once: true });
  return { ...world, interrupted: controller.signal };
}
