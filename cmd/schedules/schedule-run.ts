import { mintJobId } from "../../engine/model/ids.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { usingClient } from "../connection/with-client.ts";
import { readParameters, TYPE_ARGS, TYPE_REPEAT } from "../templates/type-flags.ts";

export const scheduleRun = command({
  name: "run",
  summary: "Run a schedule now and print the job ids; regular runs are unaffected",
  operation: { "": "Schedules.RunSchedule", "--param": "Schedules.PutSchedule" },
  examples: [
    "nl schedule run nightly",
    "nl schedule run etl -p region=us",
    "nl wait $(nl schedule run nightly)",
  ],
  args: {
    param: { ...TYPE_ARGS.param, description: "Set a parameter for this run; may be repeated" },
  },
  repeat: TYPE_REPEAT,
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const name = invocation.first();
    const jobId = mintJobId((n) => bunRandom().below(n));
    const parameters = readParameters(invocation.list("param"));
    const { jobIds } = orFail(await client.runSchedule(name, jobId, parameters));
    for (const id of jobIds) world.out(`${id}\n`);
    if (jobIds.length === 0) {
      const history = asTyped(`nl schedule history ${name}`, world.env);
      world.err(`no job has started yet; for the reason, see: ${history}\n`);
    }
    return 0;
  }),
});
