import type { Client, ClusterStatus } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { Losses } from "../../engine/model/node/losses.ts";
import { lossWarnings, survivalText, warningLine } from "../../engine/ui/view/loss-text.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";

/** Null without a leader, because only that knows which nodes are down. */
export async function readLosses(client: Client, status: ClusterStatus): Promise<Losses | null> {
  if (status.leaderId === "") return null;
  const answer = await client.getLosses({ stale: true });
  return answer.ok ? answer.value : null;
}

export const lossNotes = (losses: Losses | null, { env }: World): readonly string[] =>
  (losses === null ? [] : lossWarnings(losses)).map((warning) =>
    cleanLine(warningLine({ ...warning, remedy: asTyped(warning.remedy, env) })),
  );

/** Prints the summary and the warnings after a change. */
export async function reportLosses(
  client: Pick<Client, "getLosses">,
  world: World,
  reported: readonly string[] = [],
): Promise<void> {
  const answer = await client.getLosses();
  if (!answer.ok) return;
  const summary = survivalText(answer.value);
  if (summary !== "") world.err(`the cluster survives ${cleanLine(summary)}\n`);
  const differences = answer.value.differences.filter(({ setting }) => !reported.includes(setting));
  for (const note of lossNotes({ ...answer.value, differences }, world)) world.err(`! ${note}\n`);
}

/** A sentence for each schedule of one user that cannot run now. */
export async function stoppedSchedules(client: Client, user: string): Promise<readonly string[]> {
  const [losses, listed] = await Promise.all([client.getLosses(), client.listSchedules()]);
  if (!losses.ok || !listed.ok) return [];
  const own = listed.value.schedules.filter(({ principal }) => principal === `user/${user}`);
  return losses.value.stopped
    .filter(({ name }) => own.some(({ definition }) => definition?.name === name))
    .map(({ name, reason }) => cleanLine(`schedule ${name} cannot run now: ${reason}`));
}
