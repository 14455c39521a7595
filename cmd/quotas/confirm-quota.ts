import type { Client, QuotaInfo } from "../../engine/client/client.ts";
import { promptYesNo } from "../cli/input/prompt-yes-no.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";

type Quota = Pick<QuotaInfo, "user" | "running" | "jobs" | "share">;

/** A lower limit on jobs deletes what `keep` retains beyond it. A script gets only the warning. */
export async function confirmQuota(
  client: Client,
  quota: Quota,
  { invocation, world }: CommandContext,
): Promise<boolean> {
  const names = await affectedSchedules(client, quota);
  if (names.length === 0) return true;
  world.err(
    "warning: the limit on jobs also applies to those that keep retains, " +
      `so these schedules can lose old runs at once: ${names.join(", ")}\n`,
  );
  if (invocation.isSet("yes") || !world.inIsTerminal) return true;
  if (await promptYesNo("change the quota?", world)) return true;
  world.err("nothing was changed\n");
  return false;
}

async function affectedSchedules(client: Client, quota: Quota): Promise<readonly string[]> {
  const before = orFail(await client.listQuotas()).quotas.filter(({ isOwn }) => isOwn);
  const others = before.filter(({ user }) => user !== quota.user);
  const isRemoval = quota.running + quota.jobs + quota.share === 0;
  const after = isRemoval ? others : [...others, quota];
  return orFail(await client.listSchedules()).schedules.flatMap(({ principal, definition }) => {
    if (!definition?.keepRuns && !definition?.keepMillis) return [];
    return jobsMax(after, principal) < jobsMax(before, principal) ? definition.name : [];
  });
}

function jobsMax(quotas: readonly Quota[], principal: string): number {
  const own = quotas.find(({ user }) => `user/${user}` === principal);
  return (own ?? quotas.find(({ user }) => user === "*"))?.jobs || Infinity;
}
