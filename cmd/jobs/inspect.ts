import type { Client, Job } from "../../engine/client/client.ts";
import { type JobDetail, jobDetail } from "../../engine/records/job-record.ts";
import { jobUsageRecord } from "../../engine/records/live-usage-record.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { noteNewerRun } from "../output/note-newer-run.ts";
import { isForPeople, outputFormat, PrintedList } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { DATE_ARGS, noteOutcome } from "../schedules/named-run.ts";
import { Missing, namedJobPages } from "./select/named-job-pages.ts";
import { jobsOf, type Selection, selectJobs } from "./select/select-jobs.ts";
import { isOneWord, isSelection, type SelectionArgs, SOME_JOBS } from "./select/selection.ts";
import { RunningUsage } from "./usage/running-usage.ts";

export const INSPECT_SUMMARY = "Show all details of a job as JSON (or -o yaml)";

export const inspect = command({
  name: "inspect",
  summary: INSPECT_SUMMARY,
  operation: "Jobs.GetJob",
  examples: [
    "nl inspect 01j9xk5a",
    "nl inspect 01j9 -o yaml",
    "nl inspect nightly --date yesterday",
    "nl inspect --state failed -o jsonl",
  ],
  ...SOME_JOBS,
  args: { ...SOME_JOBS.args, ...DATE_ARGS },
  run: usingClient(inspectJobs),
});

export const inspectOne = usingClient(inspectJobs);

async function inspectJobs(
  client: Client,
  context: CommandContext<SelectionArgs>,
): Promise<number> {
  const { args, world } = context;
  const selections = await selectJobs(client, context, {
    states: [],
    selects: { withElements: false },
  });
  for (const { run } of selections) noteOutcome(run?.flow, world);
  const isOne = (isOneWord(args) || isSelection(args)) && !selections[0]?.isListed;
  const [only] = isOne ? await jobsOf(selections) : [];
  return only ? printJob(client, only.id, context) : inspectMany(client, selections, context);
}

async function printJob(
  client: Client,
  id: string,
  { args, world }: CommandContext<SelectionArgs>,
): Promise<number> {
  const { job } = orFail(await client.getJob(id));
  noteNewerRun(job, world);
  const usage = new RunningUsage(client);
  if (job !== undefined) await usage.load([job]);
  const data = job === undefined ? null : detailOf(job, usage);
  printData(data, [job?.id ?? ""], { args, world });
  return 0;
}

/** Prints the jobs as a single list, whatever their number. */
async function inspectMany(
  client: Client,
  selections: readonly Selection[],
  context: CommandContext<SelectionArgs>,
): Promise<number> {
  const format = outputFormat(context.args);
  const usage = new RunningUsage(client);
  const data = (job: Job) => detailOf(job, usage);
  const printing = { columns: [], data, name: ({ id }: { readonly id: string }) => id };
  const list = new PrintedList(printing, isForPeople(format) ? "json" : format, context.world);
  const missing = new Missing(context);
  let count = 0;
  for await (const { jobs } of namedJobPages(client, { selections, stale: false }, missing.add)) {
    await usage.load(jobs);
    list.add(jobs);
    count += jobs.length;
  }
  list.end();
  return missing.exitCode(count);
}

function detailOf(job: Job, usage: RunningUsage): JobDetail {
  const live = usage.of(job);
  return live === undefined ? jobDetail(job) : { ...jobDetail(job), live: jobUsageRecord(live) };
}
