import { effectLines } from "../apply/run-effects.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { planUndo } from "./changes/earlier-definition.ts";

export const scheduleRm = command({
  name: "rm",
  summary: "Remove a schedule; jobs it has started keep running",
  operation: "Schedules.RemoveSchedule",
  examples: ["nl schedule rm nightly"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const name = invocation.first();
    const request = { nextCount: 0, after: 0, withRemovalEffects: true };
    const { schedule, removalEffects } = orFail(await client.getSchedule(name, request));
    orFail(await client.removeSchedule(name));
    const recorded = await client.getScheduleChanges(name);
    const canUndo =
      recorded.ok &&
      recorded.value.changes?.items.at(-1)?.principal === schedule?.principal &&
      planUndo(recorded.value, { name, number: null }).ok;
    world.err(`schedule ${name} removed${canUndo ? `; to undo: nl schedule undo ${name}` : ""}\n`);
    const effects = removalEffects.filter(({ kind }) =>
      ["dropped", "expiring", "carried", "held"].includes(kind),
    );
    world.err(effectLines(effects));
  }),
});
