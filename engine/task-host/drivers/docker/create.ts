import type Dockerode from "dockerode";
import type { ContainerCreateOptions } from "dockerode";
import { unlessAborted } from "../unless-aborted.ts";
import { withRetries } from "../with-retries.ts";
import { CONFLICT, httpStatus, isAlreadySo, isNotFound } from "./failure.ts";

const DISCARD_MILLIS = 1000;

/** The removals in progress, which the exit of the process would abandon. */
const pendingRemovals = new Set<Promise<unknown>>();

function tracked(removal: Promise<unknown>): Promise<unknown> {
  pendingRemovals.add(removal);
  return removal.finally(() => pendingRemovals.delete(removal));
}

/** Does not resolve while the daemon hangs. */
export async function finishRemovals(): Promise<void> {
  await Promise.allSettled(pendingRemovals);
}

/**
 * dockerode would also put every option into the URL, including passwords in the environment, and
 * daemons and proxies log URLs.
 *
 * The daemon completes a request whose client has left, so an abort keeps the request open and
 * removes its container.
 */
export async function createContainer(
  docker: Dockerode,
  { name, ...body }: ContainerCreateOptions,
  signal: AbortSignal,
): Promise<Dockerode.Container> {
  signal.throwIfAborted();
  const request: object = { _query: { name }, _body: body };
  const creating = docker.createContainer(request);
  try {
    return await unlessAborted(signal, creating);
  } catch (error) {
    void tracked(creating.then(discard)).catch(() => undefined);
    throw error;
  }
}

export async function discard(container: Dockerode.Container): Promise<void> {
  try {
    await tracked(container.remove({ force: true, v: true }));
  } catch (error) {
    if (!isAlreadySo(error)) throw error;
  }
}

/** Like `discard`, but also waits if another client's removal has not killed the container yet. */
export async function killAndDiscard(container: Dockerode.Container): Promise<void> {
  try {
    await container.remove({ force: true, v: true });
  } catch (error) {
    if (isNotFound(error)) return;
    if (httpStatus(error) !== CONFLICT) throw error;
    await container.wait().catch((later: unknown) => {
      if (!isNotFound(later)) throw later;
    });
  }
}

/**
 * Best effort; does not wait for a hung daemon. The container cannot start by itself, and the next
 * sweep removes it.
 */
export async function discardQuietly(container: Dockerode.Container): Promise<void> {
  const discarded = discard(container).catch(() => undefined);
  await Promise.race([discarded, Bun.sleep(DISCARD_MILLIS)]);
}

/** Retries until the daemon confirms the removal, because our start request may be in flight. */
export const discardForSure = (container: Dockerode.Container): Promise<void> =>
  withRetries(() => killAndDiscard(container));
