import type { Client } from "../../engine/client/client.ts";
import { effectLines } from "../apply/run-effects.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { planUndo } from "./changes/earlier-definition.ts";

const WITH_EFFECTS = { nextCount: 0, after: 0, withRemovalEffects: true };

export const scheduleRm = command({
  name: "rm",
  summary: "Remove schedules; jobs they have started keep running",
  operation: "Schedules.RemoveSchedule",
  examples: ["nl schedule rm nightly", "nl schedule rm report etl"],
  positionals: { name: "NAME", min: 1, max: Number.POSITIVE_INFINITY },
  run: usingClient(async (client, { args, world }) => {
    const names = new Set(args.positionals);
    // A mistyped name must fail before the first removal.
    if (names.size > 1) for (const name of names) orFail(await client.getSchedule(name));
    for (const name of names) await remove(client, name, world);
  }),
});

async function remove(client: Client, name: string, world: World): Promise<void> {
  const { schedule, removalEffects } = orFail(await client.getSchedule(name, WITH_EFFECTS));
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
}
