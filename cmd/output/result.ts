import type { Client } from "../../engine/client/client.ts";
import { resultName } from "../../engine/model/files/artifact-paths.ts";
import { NO_RESULT, resultText } from "../../engine/records/result-text.ts";
import { command, valueFlag } from "../cli/command.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { printNotes } from "../jobs/notes/report-end.ts";
import { resolveStep, STEP_ARGS } from "../jobs/select/resolve-step.ts";
import { hasFilter } from "../jobs/select/run-selection.ts";
import { SELECT_ARGS, SELECT_REPEAT } from "../jobs/select/selection.ts";
import { printBatchResults } from "./batch-results.ts";
import { failingIfMasked } from "./masked-output.ts";
import { noteNewerRun } from "./note-newer-run.ts";
import { rejectIncomplete } from "./reject-incomplete.ts";

type Spec = Parameters<typeof resultName>[0];

export const result = command({
  name: "result",
  summary: "Print the result of a job, or those of the jobs that a filter selects",
  operation: "Jobs.ReadArtifacts",
  examples: [
    "nl result 01j9xk5a",
    "nl result 01j9xk5a | jq .rows",
    "nl result -l batch=7 | jq .result.rows",
    "nl result --flow etl --name merge",
    "nl result etl --date yesterday --name merge",
  ],
  args: {
    ...SELECT_ARGS,
    ...STEP_ARGS,
    name: valueFlag("NAME", "Name of the job, instead of ID; with *, a filter"),
  },
  repeat: SELECT_REPEAT,
  positionals: { name: "ID", min: 1, max: 1, orFlags: [...Object.keys(SELECT_ARGS), "date"] },
  run: usingClient((client, context) =>
    failingIfMasked(client, context.world, (reader) =>
      (isBatch(context.invocation) ? printBatchResults : printResult)(reader, context),
    ),
  ),
});

async function printResult(client: Client, { invocation, world }: CommandContext): Promise<number> {
  const name = invocation.text("name");
  const [given] = invocation.positionals;
  const isSchedule = invocation.isGiven("date") && !invocation.isGiven("flow");
  if (name !== null && given !== undefined && !isSchedule) {
    throw new UsageError("an id cannot be combined with --name", "use one of them");
  }
  const word = given ?? (isSchedule ? null : name) ?? "";
  const fits = (spec: Spec): boolean => resultName(spec) !== "";
  const wanted = { word, step: name, fits, stepForm: "--name STEP" };
  const { id, isByName } = await resolveStep(client, wanted, { invocation, world });
  const { job } = orFail(await client.getJob(id));
  await rejectIncomplete(client, job, { invocation, word, isByName });
  noteNewerRun(job, world);
  printRepairNotes([outOfDateNote(job)], world);
  const path = job?.spec === undefined ? "" : resultName(job.spec);
  if (job === undefined || path === "") throw new NlFailure(NO_RESULT);
  if (job.array === "" && job.spec?.array !== undefined) {
    const [index = 0] = job.spec.array.only;
    throw failure("is an array: each element has its own result", `nl result ${job.id}/${index}`);
  }
  if (job.finishedAt > 0) await printNotes(job, { client, world });
  const request = { jobId: job.id, attempt: 0, path, list: false };
  const json = orFail(await resultText(client.readArtifacts(request, world.interrupted), request));
  world.out(job.spec?.resultFormat === "text" ? `${JSON.parse(json)}\n` : json);
  return 0;
}

/** A name without a pattern selects one job or step, and so does a schedule's run. */
function isBatch(invocation: Invocation): boolean {
  const name = invocation.text("name");
  if (name?.includes("*") || hasFilter(invocation.without("name"))) return true;
  return name === null && invocation.positionals.length === 0 && !invocation.isGiven("date");
}

const failure = (what: string, hint: string): NlFailure =>
  nlFailure("wrong_state", `the job ${what}`, hint);
