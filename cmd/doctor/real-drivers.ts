import { readdirSync } from "node:fs";
import { orNull } from "../../engine/lib/result.ts";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { hostDrivers, scopedHostDrivers } from "../../engine/task-host/client/host-drivers.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import { currentTaskHost } from "../data-root/node-process.ts";

/** Where the package and the manual put a node that runs as a system service. */
const SERVICE_ROOT = "/var/lib/nl";

/**
 * The drivers of each task host that gets new jobs on this machine. Without one, those that a new
 * host would have, if they can differ from what this process finds.
 */
export async function realDrivers(root: string): Promise<readonly (readonly DriverStatus[])[]> {
  const running = [root, SERVICE_ROOT].map(currentHosts).find((hosts) => hosts.length > 0) ?? [];
  const reported = (await Promise.all(running.map(hostDrivers))).filter((one) => one !== null);
  if (reported.length > 0 || process.getuid?.() === 0) return reported;
  const scoped = await scopedHostDrivers((directory) =>
    selfCommand("task-host", "--dir", directory, "--node", "doctor", "--allow-plain"),
  );
  return scoped === null ? [] : [scoped];
}

function currentHosts(root: string): readonly string[] {
  const nodeIds = orNull(() => readdirSync(root)) ?? [];
  // An entry may not be a directory, or may be another user's.
  return nodeIds.flatMap((id) => orNull(() => currentTaskHost(root, id)) ?? []);
}
