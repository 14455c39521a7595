import { basename, dirname } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { hostDrivers, scopedHostDrivers } from "../../engine/task-host/client/host-drivers.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { currentTaskHost } from "../data-root/node-process.ts";
import type { MachineNode } from "../nodes/machine-nodes.ts";

/**
 * The drivers of each task host that gets new jobs on this machine. Without one, those that a new
 * host would have, if they can differ from what this process finds.
 */
export async function realDrivers(
  nodes: readonly MachineNode[],
): Promise<readonly (readonly DriverStatus[])[]> {
  const running = nodes.flatMap(
    ({ directory }) => orNull(() => currentTaskHost(dirname(directory), basename(directory))) ?? [],
  );
  const reported = (await Promise.all(running.map(hostDrivers))).filter((one) => one !== null);
  if (reported.length > 0 || process.getuid?.() === 0) return reported;
  const scoped = await scopedHostDrivers((directory) =>
    selfCommand("task-host", "--dir", directory, "--node", "doctor", "--allow-plain"),
  );
  return scoped === null ? [] : [scoped];
}
