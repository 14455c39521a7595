import type { Client } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { printRecord } from "../print/print.ts";
import { explainSchedule } from "../schedules/explain-schedule.ts";
import { DATE_ARGS } from "../schedules/named-run.ts";
import { changeJobs } from "./select/change-jobs.ts";
import { jobsOf, type Selection, selectJobs } from "./select/select-jobs.ts";
import {
  hasFilter,
  isNamed,
  isOneWord,
  type SelectionArgs,
  SOME_JOBS,
} from "./select/selection.ts";

export const explain = command({
  name: "explain",
  summary: "Explain why a job is pending and what blocks it on each node",
  operation: "Queue.ExplainJob",
  examples: ["nl explain 01j9xk5a", "nl explain nightly", "nl explain --name 'train-*'"],
  ...SOME_JOBS,
  args: { ...SOME_JOBS.args, ...DATE_ARGS },
  run: usingClient(async (client, context) => {
    const { args, world } = context;
    const isName = isOneWord(args) && !isJobId(firstArgument(args));
    const isWhole = isName && args.date === undefined && !hasFilter(args);
    if (isWhole && (await explainSchedule(client, firstArgument(args), context))) return 0;
    const states = isNamed(args) ? [] : ["pending", "assigned"];
    const selections = await selectJobs(client, context, {
      states,
      selects: { withElements: true },
    });
    const isOne = isOneWord(args) && !selections[0]?.isListed;
    const [only] = isOne ? await jobsOf(selections) : [];
    if (only === undefined) return explainEach(client, context, selections);
    const explained = orFail(await client.explainJob(only.id));
    const { id, state, waitingFor, nodes } = explained;
    const isWaiting = waitingFor !== "";
    const more = `for details: ${programName(world.env)} inspect ${id}`;
    printRecord(
      {
        fields: [
          [id, isWaiting ? `${state}: ${waitingFor}` : `${state}; ${more}`],
          ...nodes.map(({ nodeId, reason }) => [nodeId, reason] as const),
        ],
        data: explained,
        name: id,
      },
      { args, world },
    );
    return 0;
  }),
});

/** Prints one line per job: many jobs are usually blocked for the same reason. */
const explainEach = (
  client: Client,
  context: CommandContext<SelectionArgs>,
  selections: readonly Selection[],
): Promise<number> =>
  changeJobs(client, context, {
    selections,
    name: "explain",
    states: [],
    // A run is read from its first step.
    narrow: (selected) => (selections[0]?.run ? selected.toReversed() : selected),
    call: (_, id) => client.explainJob(id),
    record: (explained) => explained,
    word: ({ state, waitingFor }) => (waitingFor === "" ? state : `${state}: ${waitingFor}`),
  });
