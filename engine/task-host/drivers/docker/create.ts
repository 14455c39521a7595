import type Dockerode from "dockerode";
import type { ContainerCreateOptions } from "dockerode";
import { isAlreadySo } from "./failure.ts";

const CLEANUP_PAUSE_MILLIS = 1000;
const DISCARD_MILLIS = 1000;

/**
 * dockerode would put every option into the URL as well, the environment with its passwords too:
 * URLs are logged by daemons and proxies.
 */
export function createContainer(
  docker: Dockerode,
  { name, ...body }: ContainerCreateOptions,
  abortSignal: AbortSignal,
): Promise<Dockerode.Container> {
  const request = { _query: { name }, _body: body, abortSignal };
  return docker.createContainer(request);
}

export async function discard(container: Dockerode.Container): Promise<void> {
  try {
    await container.remove({ force: true, v: true });
  } catch (error) {
    if (!isAlreadySo(error)) throw error;
  }
}

/**
 * Best effort, and a daemon that hangs is not waited for: it cannot come to life by itself, and the
 * next sweep finds it.
 */
export async function discardQuietly(container: Dockerode.Container): Promise<void> {
  const discarded = discard(container).catch(() => undefined);
  await Promise.race([discarded, Bun.sleep(DISCARD_MILLIS)]);
}

/** Goes on until the daemon has said that it is gone: our request to start it may be under way. */
export async function discardForSure(container: Dockerode.Container): Promise<void> {
  for (;;) {
    try {
      return await discard(container);
    } catch {
      await Bun.sleep(CLEANUP_PAUSE_MILLIS);
    }
  }
}
