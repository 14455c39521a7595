import type { Job } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";

/** A job that is specified by its id is shown even if it has been rerun, so the rerun is named. */
export function noteNewerRun(job: Job | null | undefined, world: World): void {
  if (job?.newerRun) world.err(`nl: job ${job.id} has a newer run: ${job.newerRun}\n`);
}
