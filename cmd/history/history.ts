import type { Client, Comparison, GetHistoryResponse } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { changesRecord, historyRecord } from "../../engine/records/history-record.ts";
import { versioned } from "../../engine/records/versioned.ts";
import { namedLines, rankingLines } from "../../engine/ui/view/history/history-lines.ts";
import { integerFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { periodFlags, timeArg } from "../cli/input/time-flags.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { printLines } from "../print/print-lines.ts";
import { fetchChanges, printChanges } from "./changes.ts";

const LIMIT_MAX = 50;
const RANKING_LIMIT_DEFAULT = 5;
const COMPARISONS_MAX = 10;
/** Every column fits in this width. */
const FULL_WIDTH = 200;

export const history = command({
  name: "history",
  summary: "Show how a job has run and which limits fit it, or rank all jobs",
  operation: "History.GetHistory",
  examples: ["nl history", "nl history backup", "nl history 'train-*' --since yesterday -o json"],
  args: {
    since: timeArg("Count jobs submitted since this time"),
    until: timeArg("Count jobs submitted before this time"),
    limit: integerFlag(
      `Maximum rows in each table (default ${RANKING_LIMIT_DEFAULT}, with a name ${LIMIT_MAX})`,
      { min: 1, max: LIMIT_MAX },
    ),
  },
  positionals: { name: "NAME", min: 0, max: 1 },
  run: (args, world) => {
    const [name = ""] = args.positionals;
    const limit = args.limit ?? (name === "" ? RANKING_LIMIT_DEFAULT : LIMIT_MAX);
    const request = { name, limit, ...periodFlags(args, world) };
    const format = outputFormat(args);
    return withClient({ args, world }, async (client) => {
      const answer = orFail(await client.getHistory(request));
      if (name !== "" && answer.names + answer.flows.length === 0) {
        throw noRuns(name, request.since + request.until > 0);
      }
      const width = world.outIsTerminal && format !== "wide" ? world.columns : FULL_WIDTH;
      const changes = await latestChanges(client, answer, world);
      if (isForPeople(format)) {
        const lines =
          name === "" ? rankingLines(answer, width) : namedLines(answer, width, world.now());
        printLines(lines, world);
        printChanges(changes, world);
      } else {
        const data = versioned({
          ...historyRecord(answer),
          ...changesRecord({ comparisons: [...changes] }),
        });
        printData(data, jobAndFlowNames(answer), { args, world });
      }
      reportOmissions(answer, name, world);
    });
  },
});

async function latestChanges(
  client: Client,
  { jobs }: GetHistoryResponse,
  world: World,
): Promise<readonly Comparison[]> {
  const jobIds = jobs.flatMap(({ failedId }) => failedId ?? []).slice(0, COMPARISONS_MAX);
  return jobIds.length === 0 ? [] : fetchChanges(client, { jobIds }, world);
}

function reportOmissions(answer: GetHistoryResponse, name: string, world: World): void {
  const { jobs, names, omittedRuns } = answer;
  if (name !== "" && jobs.length < names) {
    world.err(`showing the latest ${jobs.length} of ${names} names\n`);
  }
  if (omittedRuns > 0) world.err(`too many names: ${omittedRuns} older runs are not counted\n`);
}

function noRuns(name: string, hasPeriod: boolean): NlFailure {
  const message = `no job, flow or schedule named ${name} has stored runs${hasPeriod ? " in that period" : ""}`;
  return nlFailure("not_found", message, "list jobs with nl ps --all");
}

function jobAndFlowNames({
  flows,
  jobs,
  slowest,
  mostFailing,
  flaky,
}: GetHistoryResponse): string[] {
  const all = [flows, jobs, slowest, mostFailing, flaky].flat();
  return [...new Set(all.map(({ name }) => cleanLine(name)))];
}
