import type { Client } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/format-duration.ts";
import { counted } from "../../engine/ui/view/format.ts";
import type { World } from "../cli/world.ts";

const NAMED_MAX = 100;

type Drain = { readonly nodeId: string; readonly deadlineMillis: number };

/** Names the jobs that a drain stops unless they finish in time. The drain does not depend on it. */
export async function reportRunningJobs(
  client: Pick<Client, "listJobs">,
  { nodeId, deadlineMillis }: Drain,
  world: Pick<World, "err">,
): Promise<void> {
  const listed = await client.listJobs({
    nodeId,
    states: ["running"],
    limit: NAMED_MAX,
    stale: true,
  });
  if (!listed.ok || listed.value.jobs.length === 0) return;
  const { jobs, total } = listed.value;
  const names = [...jobs.map(({ id }) => id), ...(total > jobs.length ? ["…"] : [])].join(" ");
  const deadline = formatDuration(deadlineMillis);
  world.err(
    `${counted(total, "job")} on ${nodeId} will be stopped unless finished within ${deadline}: ${names}\n`,
  );
}
