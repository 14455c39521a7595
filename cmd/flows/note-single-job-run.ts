import type { Client } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";

/** A schedule with one job starts no flow, so its name keeps selecting an older flow. */
export async function noteSingleJobRun(
  client: Pick<Client, "getFlow" | "getSchedule">,
  word: string | null,
  world: World,
): Promise<void> {
  if (!word || isJobId(word)) return;
  const { flow } = orFail(await client.getFlow(word));
  if (flow?.name !== word) return;
  const found = await client.getSchedule(word);
  if (!found.ok || found.value.schedule?.principal !== flow.principal) return;
  const [job] =
    found.value.schedule.history
      .filter(({ jobs, flowId, flowState }) => jobs.length === 1 && !flowId && !flowState)
      .findLast(({ startedAt, instant }) => (startedAt ?? instant) > flow.submittedAt)?.jobs ?? [];
  if (job === undefined) return;
  const run = `job ${job.id} (${job.state || "expired"})`;
  world.err(`nl: using flow ${flow.id}; schedule ${word} has a newer run without a flow: ${run}\n`);
}
