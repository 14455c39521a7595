import { send } from "../../cluster/harness/processes.ts";
import { CYCLE_DAYS, type Day } from "../calendar.ts";
import { withBystander } from "../jobs.ts";
import type { Appointment, Workload, Year } from "../year.ts";

const AGENT_DAY = 5;
const NODE_DAY = 9;

/** Later, no process is killed until the end, so that a leak has time to show. */
export const lastKillDay = ({ days }: Year): number => Math.max(CYCLE_DAYS, Math.ceil(0.45 * days));

/** Kills the leader's agent during a job, and whole nodes. `nl up` follows at once. */
export function kills(year: Year): Workload {
  const { cluster } = year;
  let count = 0;
  const killAndRestart = async (pids: readonly number[]): Promise<void> => {
    for (const pid of pids) send(pid, "SIGKILL");
    await cluster.up();
    await cluster.awaitAll("ready");
    count += 1;
  };
  const killLeader = (): Promise<void> =>
    withBystander(year, async () => {
      await killAndRestart([cluster.local.agentPid(await cluster.local.leader())]);
    });
  const killNodes = (ids: readonly string[]): Promise<void> =>
    killAndRestart(ids.flatMap((id) => [cluster.local.agentPid(id), ...cluster.hostPids(id)]));
  const restartStopped = async (): Promise<void> => {
    const stopped = cluster.nodeIds.filter((id) => !cluster.local.isUp(id));
    for (const id of stopped) year.fail(`${id} has stopped; ${cluster.local.tail(id)}`);
    if (stopped.length > 0) await cluster.up();
  };

  const plan = ({ number, cycle, ofCycle }: Day): readonly Appointment[] => {
    if (number === year.days - 1) return [["22:00", () => killNodes(cluster.nodeIds)]];
    if (number > lastKillDay(year)) return [];
    if (ofCycle === AGENT_DAY) return [["17:00", killLeader]];
    const id = cluster.nodeIds[cycle % cluster.nodeIds.length] ?? "";
    return ofCycle === NODE_DAY ? [["17:00", () => killNodes([id])]] : [];
  };
  return {
    name: "kills",
    plan: (day) => [...plan(day), ["21:00", restartStopped]],
    finish: () => `${count} restarts`,
  };
}
