import type { Client } from "../../engine/client/client.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { zonedTime } from "../print/zoned-time.ts";

/** A user of at(1) looks for such a command among the jobs, but it has none until its time. */
export async function noteOneTimeSchedules(
  client: Pick<Client, "listSchedules">,
  world: World,
): Promise<void> {
  const listed = await client.listSchedules();
  const [next, ...later] = (listed.ok ? listed.value.schedules : [])
    .flatMap(({ definition, nextAt }) =>
      definition?.at && !definition.paused && nextAt > 0 ? definition : [],
    )
    .sort((a, b) => a.at - b.at);
  if (next === undefined) return;
  const more = later.length === 0 ? "" : `, and ${later.length} more later`;
  const time = zonedTime(next.at, next.timezone);
  world.err(
    `schedule ${next.name} runs once at ${time}${more}; see ${asTyped("nl schedule ls", world.env)}\n`,
  );
}
