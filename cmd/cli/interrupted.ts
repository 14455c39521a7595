import type { World } from "./world.ts";

/** The user pressed Ctrl-C and the work was abandoned: print what remains and exit with 130. */
export class Interrupted extends Error {}

/** The abort reason for a closed output pipe, as in `nl run … | head -1`. It is not printed. */
export const UNREAD = new Interrupted("the output pipe was closed");

/**
 * For work that must finish even if its output pipe closes: `nl up 2>&1 | head -1` starts a
 * cluster. Ctrl-C still interrupts it.
 */
export function ignoringClosedPipe(world: World): World {
  const { interrupted } = world;
  const controller = new AbortController();
  const forward = (): void => {
    if (interrupted.reason !== UNREAD) controller.abort(interrupted.reason);
  };
  interrupted.addEventListener("abort", forward, { once: true });
  return { ...world, interrupted: controller.signal };
}
