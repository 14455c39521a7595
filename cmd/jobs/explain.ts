import type { Client } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { command } from "../cli/command.ts";
import { asFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { printRecord } from "../print/print.ts";
import {
  explainSchedule,
  pendingSteps,
  scheduleInsteadOfJob,
} from "../schedules/explain-schedule.ts";
import { changeJobs } from "./select/change-jobs.ts";
import { isOneWord, SOME_JOBS } from "./select/selection.ts";
import { resolveJobId } from "./submit/resolve-job-id.ts";

export const explain = command({
  name: "explain",
  summary: "Explain why a job is pending and what blocks it on each node",
  operation: "Queue.ExplainJob",
  examples: ["nl explain 01j9xk5a", "nl explain --name 'train-*'"],
  ...SOME_JOBS,
  run: usingClient(async (client, { invocation, world }) => {
    if (!isOneWord(invocation)) return explainEach(client, { invocation, world });
    const word = invocation.first();
    if (!isJobId(word) && (await explainSchedule(client, word, { invocation, world }))) return 0;
    const steps = isJobId(word) ? [] : await pendingSteps(client, word);
    if (steps.length > 0) return explainEach(client, { invocation, world }, steps);
    const explained = await resolveJobId(client, word)
      .then(async (id) => orFail(await client.explainJob(id)))
      .catch(async (cause: unknown) => {
        throw await scheduleInsteadOfJob(client, word, asFailure(cause));
      });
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
      { invocation, world },
    );
    return 0;
  }),
});

/** Prints one line per job: many jobs are usually blocked for the same reason. */
const explainEach = (
  client: Client,
  context: CommandContext,
  ids?: readonly string[],
): Promise<number> =>
  changeJobs(client, context, {
    jobs: ids?.map((id) => ({ id, job: null })) ?? null,
    name: "explain",
    states: ["pending", "assigned"],
    selects: () => ({ withElements: true }),
    call: (_, id) => client.explainJob(id),
    record: (explained) => explained,
    word: ({ state, waitingFor }) => (waitingFor === "" ? state : `${state}: ${waitingFor}`),
  });
