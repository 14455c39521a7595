import { treeOf } from "../../../usage/tree-usage.ts";
import type { RunningTask, TaskLaunch } from "../../task-driver.ts";
import { dockerAddress } from "../address.ts";
import { connectDocker } from "../connect.ts";
import { type ClientWork, candidatesOf } from "./client-work.ts";
import { callsSocket, type DockerClient, dockerClient, mayUseSocket } from "./docker-client.ts";

const POLL_MILLIS = 100;
/** After the grace period, the task ends at this time even if the daemon does not respond. */
const KILL_MILLIS = 10_000;

const MAY_CONTINUE =
  "nl has stopped Docker's client, but its command may continue in the container: see docker ps and docker top";

/**
 * A task that nl stops also stops what its Docker clients have started, and exits only after that.
 * Those processes are children of the daemon, so no signal to the task reaches them (ADR-0223).
 */
export function stoppingClientWork(task: RunningTask, launch: TaskLaunch): RunningTask {
  let stopping: Promise<boolean> | null = null;
  let [isKilled, hasExited] = [false, false];
  const begin = (): Promise<boolean> => {
    const clients = treeOf(task.pid).flatMap((pid) => dockerClient(pid) ?? []);
    if (clients.length === 0) return Promise.resolve(true);
    const givenUp = Promise.withResolvers<boolean>();
    const deadline = performance.now() + launch.spec.killGraceMillis + KILL_MILLIS;
    const timer = setTimeout(givenUp.resolve, deadline - performance.now(), false);
    const stopped = stopWork(clients, { isKilled: () => isKilled, deadline }).catch(() => false);
    return Promise.race([stopped, givenUp.promise]).finally(() => clearTimeout(timer));
  };
  const stop = async (signal: () => Promise<boolean>): Promise<boolean> => {
    if (hasExited) return false;
    stopping ??= begin();
    return signal();
  };
  return {
    ...task,
    terminate: () => stop(() => task.terminate()),
    kill() {
      isKilled = true;
      return stop(() => task.kill());
    },
    exited: task.exited.then(async (exit) => {
      hasExited = true;
      if (stopping !== null && !(await stopping)) launch.onNote?.(MAY_CONTINUE);
      return exit;
    }),
  };
}

type Grace = { readonly isKilled: () => boolean; readonly deadline: number };

/** Returns whether the work of every client is known to have ended. */
async function stopWork(clients: readonly DockerClient[], grace: Grace): Promise<boolean> {
  // Only the node's own daemon is trusted to name a process.
  const address = dockerAddress(process.env);
  if (!address.ok || !("socketPath" in address.value)) return false;
  const { socketPath } = address.value;
  const docker = await connectDocker(address.value);
  const isLocal = (one: DockerClient): boolean =>
    mayUseSocket(one, socketPath) && callsSocket(one, socketPath);
  const found = await Promise.all(
    clients.map((one) => (isLocal(one) ? candidatesOf(docker, one) : [])),
  );
  const certain = found.filter(({ length }) => length === 1).flat();
  // Compose is two processes with the same arguments.
  const distinct = new Map(certain.map((work) => [work.id, work]));
  const ended = await Promise.all(distinct.values().map((work) => end(work, grace)));
  return certain.length === clients.length && ended.every(Boolean);
}

async function end(work: ClientWork, { isKilled, deadline }: Grace): Promise<boolean> {
  await work.signal("TERM");
  while (await work.isRunning()) {
    if (performance.now() > deadline) return false;
    if (isKilled()) await work.signal("KILL");
    await Bun.sleep(POLL_MILLIS);
  }
  return true;
}
