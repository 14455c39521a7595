import { watch } from "node:fs";
import type Dockerode from "dockerode";
import { orNull } from "../../../lib/result.ts";
import { containerCgroup } from "../../usage/container-meter.ts";
import { fieldOf, readKernelFile } from "../../usage/kernel-files.ts";
import { unlessAborted } from "../unless-aborted.ts";

/** How long after a container's exit the daemon may still learn of a kill for memory. */
const LATE_EVENT_MILLIS = 500;
const EVENTS_TIMEOUT_MILLIS = 3000;
const POLL_MILLIS = 1000;

type CounterWatch = {
  /** Call it before killing the container. */
  readonly read: () => void;
  /** Returns whether the counter was above 0. */
  readonly stop: () => boolean;
};

/** Whether a fork was rejected. */
export const watchPids = (containerId: string): CounterWatch =>
  watchCounter(containerCgroup(containerId, "pids"), "pids.events", "max");

/** Whether a process was killed for memory. Only cgroup version 2 has that file. */
export const watchOomKills = (containerId: string): CounterWatch =>
  watchCounter(containerCgroup(containerId, "memory"), "memory.events", "oom_kill");

/**
 * Whether the daemon has an `oom` event for a container that has exited. It sets `OOMKilled` only if
 * that event arrives before the exit, and the two can arrive in either order.
 */
export function hasOomEvent(docker: Dockerode, container: Dockerode.Container): Promise<boolean> {
  const abortSignal = AbortSignal.timeout(EVENTS_TIMEOUT_MILLIS);
  const search = async (): Promise<boolean> => {
    const { State: state } = await container.inspect({ abortSignal });
    const events = await docker.getEvents({
      since: Math.floor(Date.parse(state.StartedAt) / 1000),
      until: (Date.parse(state.FinishedAt) + LATE_EVENT_MILLIS) / 1000,
      filters: { container: [container.id], event: ["oom"] },
      abortSignal,
    });
    for await (const chunk of events) if (`${chunk}`.trim() !== "") return true;
    return false;
  };
  // Without a response, the exit stays as the daemon has reported it.
  return unlessAborted(abortSignal, search()).catch(() => false);
}

/**
 * Docker removes a container's cgroup before it reports the exit, so the counter is read when the
 * kernel signals a change. It is also polled, because Linux 6.18 signals none with cgroup version 1.
 */
function watchCounter(directory: string | null, file: string, field: string): CounterWatch {
  if (directory === null) return { read: () => undefined, stop: () => false };
  const path = `${directory}/${file}`;
  let hasHit = false;
  const read = (): void => {
    hasHit ||= (fieldOf(readKernelFile(path), field) ?? 0) > 0;
  };
  // Null if the container has exited, the file is missing, or the user has no inotify watches left.
  const watcher = orNull(() => watch(path, read).on("error", () => undefined));
  const timer = setInterval(read, POLL_MILLIS).unref();
  read();
  const stop = (): boolean => {
    watcher?.close();
    clearInterval(timer);
    return hasHit;
  };
  return { read, stop };
}
