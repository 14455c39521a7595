import type { Client } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/time/format-duration.ts";
import { counted } from "../../engine/ui/view/format.ts";
import type { World } from "../cli/world.ts";

type Drain = {
  readonly nodeId: string;
  readonly deadlineMillis: number;
  readonly isDefaultDeadline: boolean;
};

/** Names the jobs that a drain stops unless they finish in time. The drain does not depend on it. */
export async function reportRunningJobs(
  client: Pick<Client, "getLiveUsage">,
  { nodeId, deadlineMillis, isDefaultDeadline }: Drain,
  world: Pick<World, "err">,
): Promise<void> {
  // Unlike the list of jobs, this has the elements of arrays.
  const usage = await client.getLiveUsage();
  const ids = usage.ok
    ? usage.value.jobs.filter((job) => job.nodeId === nodeId).map(({ jobId }) => jobId)
    : [];
  if (ids.length === 0) return;
  const deadline = formatDuration(deadlineMillis);
  const fate = isDefaultDeadline
    ? `can finish; after ${deadline}, those that may start again are moved`
    : `will be stopped unless finished within ${deadline}`;
  world.err(`${counted(ids.length, "job")} on ${nodeId} ${fate}: ${ids.join(" ")}\n`);
}
