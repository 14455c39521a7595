import type { Client, Job } from "../../engine/client/client.ts";
import { assert } from "../../engine/lib/assert.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { outputFormat } from "../print/print.ts";
import { endSentence } from "./job-exit-code.ts";
import { listLine } from "./select/call-each.ts";
import { FINISHED_STATES } from "./select/job-states.ts";
import { resolveJobId } from "./submit/resolve-job-id.ts";

type Reader = Pick<Client, "getJob" | "waitJob" | "listJobs" | "getFlow">;

type Status = {
  readonly id: string;
  readonly status: "running" | "success" | "failed";
  /** Why the job failed, or empty. */
  readonly cause: string;
};

/**
 * Prints a job's status in the three words that workflow engines poll for. They take any exit code
 * but 0 as "the status is unknown", so a failed job is not an error.
 */
export async function printStatusWord(
  client: Reader,
  { invocation, world }: CommandContext,
): Promise<number> {
  const named = await resolveJobId(client, invocation.first());
  const { id, status, cause } = await fetchStatus(client, named, world.interrupted);
  if (cause !== "") world.err(`nl: ${cause}\n`);
  world.out(listLine({ id, status }, status, outputFormat(invocation)));
  return 0;
}

async function fetchStatus(client: Reader, id: string, signal: AbortSignal): Promise<Status> {
  const found = await client.getJob(id);
  // The outcome of a removed or expired job is remembered, and a wait returns it at once.
  if (!found.ok && found.error.code === "expired") {
    return ofJob(orFail(await client.waitJob(id, signal)));
  }
  // A full id was once printed by a submission. Anything else is more likely a typing error.
  if (found.ok || found.error.code !== "not_found" || !isJobId(id)) {
    const { job } = orFail(found);
    assert(job !== undefined, "a response without an error has the job");
    return ofJob(job);
  }
  const flow = await client.getFlow(id);
  if (!flow.ok && flow.error.code === "not_found") {
    return { id, status: "failed", cause: found.error.message };
  }
  return { id, status: statusForState(orFail(flow).flow?.state ?? ""), cause: "" };
}

function ofJob(job: Job): Status {
  const status = statusForState(job.state);
  if (status !== "failed") return { id: job.id, status, cause: "" };
  return {
    id: job.id,
    status,
    cause: endSentence(job) || `${job.id} exited with code ${job.exitCode}`,
  };
}

function statusForState(state: string): Status["status"] {
  if (!FINISHED_STATES.includes(state)) return "running";
  return state === "completed" ? "success" : "failed";
}
