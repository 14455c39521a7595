import type { Client } from "../../engine/client/client.ts";
import { resultName } from "../../engine/model/files/artifact-paths.ts";
import { NO_RESULT, resultText } from "../../engine/records/result-text.ts";
import { type Args, flagNames, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { printNotes } from "../jobs/notes/report-end.ts";
import { isArray } from "../jobs/select/current-jobs.ts";
import { hasFilter, readsOneStep, SELECT_ARGS, STEP_ARGS } from "../jobs/select/selection.ts";
import { findJobToRead } from "../jobs/select/targets.ts";
import { printBatchResults } from "./batch-results.ts";
import { failingIfMasked } from "./masked-output.ts";
import { noteNewerRun } from "./note-newer-run.ts";

const FLAGS = {
  ...SELECT_ARGS,
  ...STEP_ARGS,
  name: valueFlag("NAME", "Name of the step or job; with *, a filter"),
};

export type ResultArgs = Args<typeof FLAGS>;

export const result = command({
  name: "result",
  summary: "Print the result of a job, or those of the jobs that a filter selects",
  operation: "Jobs.ReadArtifacts",
  examples: [
    "nl result 01j9xk5a",
    "nl result 01j9xk5a | jq .rows",
    "nl result -l batch=7 | jq .result.rows",
    "nl result etl --name merge",
    "nl result etl --date yesterday --name merge",
  ],
  args: FLAGS,
  positionals: { name: "ID", min: 1, max: 1, orFlags: [...flagNames(SELECT_ARGS), "date"] },
  run: usingClient((client, context) =>
    failingIfMasked(client, context.world, (reader) =>
      (isBatch(context.args) ? printBatchResults : printResult)(reader, context),
    ),
  ),
});

async function printResult(
  client: Client,
  { args, world }: CommandContext<ResultArgs>,
): Promise<number> {
  const [word = null] = args.positionals;
  const step = args.name ?? null;
  const wanted = { word, step, reads: "result", stepForm: "--name STEP" } as const;
  const { job, latestRuns } = await findJobToRead(client, wanted, { args, world });
  noteNewerRun(job, world);
  printRepairNotes([outOfDateNote(job)], world);
  const path = job.spec === undefined ? "" : resultName(job.spec);
  if (path === "") throw new NlFailure(NO_RESULT);
  if (isArray(job))
    return printBatchResults(client, { args, world }, { id: job.id, job, isByName: latestRuns });
  if (job.finishedAt > 0) await printNotes(job, { client, world });
  const request = { jobId: job.id, attempt: 0, path, list: false };
  const json = orFail(await resultText(client.readArtifacts(request, world.interrupted), request));
  world.out(job.spec?.resultFormat === "text" ? `${JSON.parse(json)}\n` : json);
  return 0;
}

/** A name without a pattern selects one job or step, and so does a schedule's run. */
function isBatch(args: ResultArgs): boolean {
  const { name } = args;
  if (args.positionals.length > 0 && readsOneStep(args)) return false;
  if (name?.includes("*") || hasFilter(args, "name")) return true;
  return name === undefined && args.positionals.length === 0 && args.date === undefined;
}
