import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { endSentence } from "../jobs/job-exit-code.ts";
import { flowLine } from "./flow-lines.ts";

const EXIT_OF: Readonly<Record<string, number>> = { completed: 0, cancelled: 143 };

/** Prints each job's outcome to standard error as it finishes. Returns 0 if all completed. */
export async function waitForFlow(client: Client, id: string, world: World): Promise<number> {
  const { steps } = orFail(await client.getFlow(id));
  await Promise.all(
    steps.map(async ({ name, job }) => {
      if (job === undefined) return;
      const over = await client.waitJob(job.id, world.interrupted);
      if (!over.ok) return;
      const why = endSentence(over.value);
      world.err(`${cleanLine(name)} ${over.value.state}${why === "" ? "" : `: ${why}`}\n`);
    }),
  );
  if (world.interrupted.aborted) throw new Interrupted(`flow ${id} continues: nl flow show ${id}`);
  const { flow } = orFail(await client.getFlow(id));
  if (flow !== undefined) world.err(`${flowLine(flow)}\n`);
  return EXIT_OF[flow?.state ?? ""] ?? 1;
}
