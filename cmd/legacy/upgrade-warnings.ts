import type { Client } from "../../engine/client/client.ts";
import { MACHINES_LEVEL, OUTCOMES_LEVEL } from "../../engine/model/feature-level.ts";
import { affectedSchedules } from "./affected-schedules.ts";
import { formerAdminWarnings } from "./former-admins.ts";
import { lostVotes } from "./lost-votes.ts";
import { newAlerts } from "./new-alerts.ts";

/** Lines about the schedules and votes that change once `level` has risen. */
export async function upgradeWarnings(client: Client, level: number): Promise<readonly string[]> {
  return [
    ...(await outcomesAndVotes(client, level)),
    ...(await newAlerts(client, level)),
    ...(await formerAdminWarnings(client, level)),
  ];
}

async function outcomesAndVotes(client: Client, level: number): Promise<readonly string[]> {
  if (level >= OUTCOMES_LEVEL) return [];
  const schedules = await affectedSchedules(client, level);
  if (level >= MACHINES_LEVEL) return schedules;
  const [listed, known] = await Promise.all([client.listMembers(), client.listNodes()]);
  if (!listed.ok || !known.ok)
    return [...schedules, "cannot check whether servers lose their votes"];
  return [...schedules, ...lostVotes(listed.value.members, known.value.nodes)];
}
