import type { Client, QueuedJob } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/time/format-duration.ts";
import type { Args } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, numeric, outputFormat, type Printing } from "../print/print.ts";
import { LIMIT_ARG, LIMIT_DEFAULT, listLimit } from "./list-limit.ts";
import { OwnedList } from "./owned-list.ts";

const PAGE = 1_000;

export const queue = command({
  name: "queue",
  summary: "List pending jobs in start order, with the reason each is waiting",
  operation: "Queue.ListQueue",
  examples: ["nl queue", "nl queue --limit 10 -o json"],
  args: { limit: LIMIT_ARG },
  run: usingClient((client, { args, world }) => listQueue(client, args, world)),
});

/** Output for programs is not truncated: one page would be mistaken for the full list. */
export async function listQueue(
  client: Pick<Client, "listQueue" | "whoAmI">,
  args: Args,
  world: World,
): Promise<void> {
  const format = outputFormat(args);
  const limit = listLimit({ args, world }, LIMIT_DEFAULT);
  const list = new OwnedList(queuePrinting(world.now()), { format, world, client });
  let printedCount = 0;
  for (let cursor = ""; ;) {
    const page = orFail(await client.listQueue(Math.min(PAGE, limit - printedCount), cursor));
    await list.add(page.jobs);
    printedCount += page.jobs.length;
    cursor = page.nextCursor;
    if (cursor !== "" && printedCount < limit) continue;
    list.end();
    if (cursor !== "") world.err(`showing ${printedCount} of ${page.total}; more with --limit\n`);
    if (printedCount === 0 && isForPeople(format)) world.err("the queue is empty\n");
    return;
  }
}

const queuePrinting = (now: number): Printing<QueuedJob> => ({
  columns: [
    numeric("PLACE", ({ position }) => (position === 0 ? "-" : `${position}`)),
    { title: "ID", value: ({ id }) => id },
    { title: "NAME", value: ({ name }) => name, shrinks: true },
    numeric("PRIORITY", ({ priority }) => `${priority}`),
    numeric("AGE", ({ submittedAt }) => formatDuration(now - submittedAt)),
    { title: "BY", value: ({ principal }) => principal, isWide: true },
    { title: "WHY", value: ({ waitingFor }) => waitingFor },
  ],
  name: ({ id }) => id,
});
