import type { Client } from "../../../engine/client/client.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { World } from "../../cli/world.ts";

const TIMEOUT_MILLIS = 10_000;

/** Warns of each deleted dependency whose record does not show whether the job lacks an input. */
export async function noteDeletedDependencies(
  { after }: Pick<JobSpec, "after">,
  client: Pick<Client, "getJob" | "waitJob">,
  world: Pick<World, "err">,
): Promise<void> {
  const isUncertain = async (id: string): Promise<boolean> => {
    const found = await client.getJob(id);
    if (found.ok || found.error.code !== "expired") return false;
    // Only a wait returns what is remembered of a deleted job.
    const end = await client.waitJob(id, AbortSignal.timeout(TIMEOUT_MILLIS));
    return end.ok && end.value.state === "completed" && end.value.hadOutputs === undefined;
  };
  const uncertain = await Promise.all(after.map(({ job }) => isUncertain(job)));
  for (const { job } of after.filter((_, i) => uncertain[i])) {
    world.err(`nl: job ${job} has been deleted; any files or result that it had are not passed\n`);
  }
}

/** The jobs outside a flow that its steps depend on, each once. */
export function externalDependencies(
  steps: readonly { readonly name: string; readonly spec: Pick<JobSpec, "after"> }[],
): JobSpec["after"] {
  const byJob = new Map(steps.flatMap(({ spec }) => spec.after).map((one) => [one.job, one]));
  for (const { name } of steps) byJob.delete(name);
  return [...byJob.values()];
}
