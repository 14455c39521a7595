import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { hostDrivers } from "../../engine/task-host/client/host-drivers.ts";
import { runsAnotherExecutable } from "../../engine/task-host/executable.ts";
import { currentTaskHost, taskHosts } from "./node-process.ts";

/** The drivers of the task host that gets a node's new jobs. Empty unless it runs this binary. */
export async function ownDrivers(root: string, id: string): Promise<readonly DriverStatus[]> {
  const current = currentTaskHost(root, id);
  const host = taskHosts(root, id).find(({ directory }) => directory === current);
  if (host === undefined || runsAnotherExecutable(host.pid)) return [];
  return (await hostDrivers(host.directory)) ?? [];
}
