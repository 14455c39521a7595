import { programName } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { signal } from "../data-root/node-process.ts";
import { processesUnder } from "../data-root/process-scan.ts";
import { stopCluster } from "./stop-cluster.ts";

/**
 * Handles Ctrl-C during startup: stops the newly started nodes and their task hosts, and leaves
 * the others running. A second Ctrl-C kills them immediately.
 */
export function stopStartedNodes(root: string, world: World) {
  const before = new Set(processesUnder(root).map(({ pid }) => pid));
  const forget = world.onForcedExit(() => {
    for (const { pid } of processesUnder(root)) if (!before.has(pid)) signal(pid, "SIGKILL");
  });
  return {
    forget,
    async now(only: readonly string[]): Promise<void> {
      world.err("stopping the started nodes… (press Ctrl-C again to kill them) ");
      await stopCluster(root, { graceMillis: 0, only, except: before, report: world.err });
      world.err(`done; to resume: ${programName(world.env)} up\n`);
    },
  };
}
