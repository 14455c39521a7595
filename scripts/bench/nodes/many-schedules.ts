import { LIMITS } from "../../../engine/model/limits.ts";
import { parseSchedule } from "../../../engine/schedules/documents/schedule-document.ts";
import { need } from "../lab/running-cluster.ts";
import type { HollowCluster } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";

const WARM_UP_MILLIS = 20_000;
const IDLE_MILLIS = 20_000;

export const MANY_SCHEDULES: Scenario = {
  servers: 1,
  workers: 3,
  parts: { schedules: measureSchedules },
};

/** None of them becomes due. */
async function measureSchedules(
  cluster: HollowCluster,
  workers: number,
): Promise<readonly Figure[]> {
  await cluster.fleet.growTo(workers);
  const without = await measureIdle(cluster, 0);
  const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  for (let at = 0; at < LIMITS.schedules; at++) {
    const schedule = need(
      parseSchedule(`s${at}`, { cron, timezone: "UTC", driver: "auto", run: "true" }),
    );
    need(await cluster.client.putSchedule(schedule, false));
  }
  return [...without, ...(await measureIdle(cluster, LIMITS.schedules))];
}

async function measureIdle(cluster: HollowCluster, count: number): Promise<readonly Figure[]> {
  await Bun.sleep(WARM_UP_MILLIS);
  const cpuMillis = await cluster.cpuMillisOf(() => Bun.sleep(IDLE_MILLIS));
  return [
    { name: `% of a core with ${count}`, value: (100 * cpuMillis) / IDLE_MILLIS },
    { name: `resident with ${count}, MB`, value: cluster.residentMegabytes },
  ];
}
