import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";

export const confirmBudget = command({
  name: "confirm-budget",
  summary: "Approve a smaller memory budget, so that finished jobs are deleted to stay within it",
  operation: "Cluster.ConfirmBudget",
  examples: ["nl cluster confirm-budget"],
  run: usingClient(async (client, { world }) => {
    const { existed } = orFail(await client.confirmBudget());
    const state = existed ? "was already confirmed" : "is confirmed";
    world.err(`the memory budget ${state}: nl deletes finished jobs to stay within it\n`);
  }),
});
