import { command, type NlCommand } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";

const switching = (
  one: Pick<Parameters<typeof command>[0], "name" | "summary">,
  { paused, message }: { readonly paused: boolean; readonly message: string },
): NlCommand =>
  command({
    ...one,
    operation: "Schedules.PauseSchedule",
    examples: [`nl schedule ${one.name} nightly`],
    positionals: { name: "NAME", min: 1, max: 1 },
    run: usingClient(async (client, { invocation, world }) => {
      const name = invocation.first();
      const { existed } = orFail(await client.pauseSchedule(name, paused));
      world.err(
        `schedule ${name} ${existed ? `is already ${paused ? "paused" : "active"}` : message}\n`,
      );
    }),
  });

export const schedulePause = switching(
  { name: "pause", summary: "Pause a schedule until it is resumed" },
  { paused: true, message: "paused; running jobs continue" },
);

export const scheduleResume = switching(
  {
    name: "resume",
    summary: "Resume a schedule; missed runs follow its catch_up setting",
  },
  { paused: false, message: "resumed" },
);
