import { selfCommand } from "../../cli/process/self-command.ts";
import { agentFile } from "../../data-root/cluster-file.ts";
import { writeProcessFile } from "../../data-root/process-file.ts";
import type { Steps } from "../../print/steps.ts";
import { readBootFile, writeBootFile } from "./boot-file.ts";
import type { NodeUnits } from "./node-units.ts";

/** Whether systemd starts this node. */
export const isManaged = (units: NodeUnits, id: string): boolean =>
  readBootFile(units.root) !== null && units.ids.includes(id);

/** Has systemd start those of the nodes that have a unit, and returns their pids. */
export function startUnits(
  units: NodeUnits,
  ids: readonly string[],
  steps: Pick<Steps, "warn">,
): ReadonlyMap<string, number> {
  const { root } = units;
  const file = readBootFile(root);
  const managed = file === null ? [] : units.ids.filter((id) => ids.includes(id));
  if (file === null || managed.length === 0) return new Map();
  const [program = ""] = selfCommand();
  if (units.write(units.ids)) writeBootFile(root, { ...file, program });
  units.run(["reset-failed"], managed);
  // Unlike `start`, this does not wait for the delay after a failure.
  const started = units.run(["restart"], managed);
  if (!started.ok) steps.warn(`starting without systemd, which failed: ${started.error}`);
  const pids = new Map<string, number>();
  for (const id of managed) {
    const pid = units.mainPid(id);
    if (pid === null) continue;
    writeProcessFile(agentFile(root, id), pid);
    pids.set(id, pid);
  }
  return pids;
}

/** Keeps systemd from restarting agents that were killed, or that keep failing. */
export function stopUnits(units: NodeUnits, only?: readonly string[]): void {
  if (readBootFile(units.root) === null) return;
  const ids = units.ids.filter((id) => only?.includes(id) ?? true);
  if (ids.length > 0) units.run(["stop"], ids);
}
