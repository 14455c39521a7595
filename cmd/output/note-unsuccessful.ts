import type { Client, Job } from "../../engine/client/client.ts";
import type { World } from "../cli/world.ts";
import { unsuccessfulText } from "../schedules/named-run.ts";

/** A job that failed may have left a file that is empty or cut off, and looks like any other. */
export async function noteUnsuccessful(
  client: Pick<Client, "getRun">,
  job: Job | undefined,
  world: World,
): Promise<void> {
  if (job === undefined) return;
  const { id, state, reason, schedule, scheduledAt } = job;
  const run =
    schedule && scheduledAt
      ? await client.getRun(schedule, new Date(scheduledAt).toISOString())
      : null;
  const ofRun = run?.ok ? unsuccessfulText(run.value.flow) : null;
  const ending = state === "failed" ? state : `was ${reason === "skipped" ? reason : state}`;
  const text =
    ofRun ?? (state === "failed" || state === "cancelled" ? `job ${id} ${ending}` : null);
  if (text === null) return;
  const hint =
    run === null ? "" : `; for the last successful run of ${schedule}, use --date last-success`;
  world.err(`nl: ${text}, so its files may be incomplete${hint}\n`);
}
