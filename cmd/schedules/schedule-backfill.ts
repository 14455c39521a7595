import type { Backfill, Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import {
  type BackfillTimeRecord,
  backfillRecord,
  backfillTimeRecord,
} from "../../engine/records/firing-record.ts";
import { BACKFILL_PARALLEL_MAX } from "../../engine/schedules/model-definition.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";
import { backfillText, runNotes } from "../../engine/ui/view/schedule-text.ts";
import { effectLines } from "../apply/run-effects.ts";
import { type Args, firstArgument, integerFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { stepFlag } from "../flows/step-flag.ts";
import { newId } from "../jobs/new-id.ts";
import { displayLine } from "../print/display-line.ts";
import { type Printing, printRecord, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";
import { printRemarksOfRange } from "./print-remarks.ts";
import { failuresByTime, hasFailed, readHistory } from "./read-history.ts";
import { failureLine, printRepairHint } from "./run-failures.ts";

const POLL_MILLIS = 500;

const FLAGS = {
  from: valueFlag("DATE", "First date or time, in the schedule's time zone"),
  to: valueFlag("DATE", "Last date or time, inclusive"),
  "max-parallel": integerFlag(
    "Maximum number of runs at a time (default 1)",
    { min: 1, max: BACKFILL_PARALLEL_MAX },
    "j",
  ),
  rerun: switchFlag("Also run the times that have already succeeded"),
  "ignore-needs": switchFlag("Also run the times whose needed run has failed or does not exist"),
  "from-step": valueFlag(
    "STEP",
    "In the latest run of each time, rerun this step and all steps after it",
  ),
  only: valueFlag("STEP", "In the latest run of each time, rerun only this step"),
  "dry-run": switchFlag("List the times without starting anything"),
  wait: switchFlag("Show progress until the end; exit 1 unless all runs succeed"),
  cancel: switchFlag("Stop the backfill and cancel its unfinished runs"),
};

type ScheduleBackfillArgs = Args<typeof FLAGS>;

export const scheduleBackfill = command({
  name: "backfill",
  summary: "Run a schedule for a range of past dates; without a range, show the progress",
  operation: { "": "Schedules.BackfillSchedule", "--cancel": "Schedules.CancelBackfill" },
  examples: [
    "nl schedule backfill etl --from 2026-12-01 --to 2026-12-07 --max-parallel 3 --wait",
    "nl schedule backfill etl --from 2026-12-01 --to 2026-12-07 --dry-run",
    "nl schedule backfill etl --from 2026-12-01 --to 2026-12-07 --only merge",
    "nl schedule backfill etl",
    "nl schedule backfill etl --cancel",
  ],
  args: FLAGS,
  positionals: { name: "NAME", min: 1, max: 1 },
  run: (args, world) => {
    const options = readBackfillOptions(args);
    const name = firstArgument(args);
    const io = { args, world };
    return withScheduleClient(io, async (client) => {
      if (args.cancel) orFail(await client.cancelBackfill(name));
      if (options === null) return report(client, io, await fetchBackfill(client, name));
      const backfillId = newId();
      const answer = orFail(await client.backfillSchedule({ name, backfillId, ...options }));
      for (const note of answer.notes) world.err(`note: ${cleanLine(note)}\n`);
      world.err(effectLines(answer.effects));
      if (options.dryRun) {
        printRows(answer.times.map(backfillTimeRecord), printing(answer.timezone), io);
        return 0;
      }
      const progress = asTyped(`nl schedule backfill ${name}`, world.env);
      world.err(`backfill started; it continues in the cluster. For its progress: ${progress}\n`);
      world.err(`to stop it: ${progress} --cancel\n`);
      return report(client, io, answer.backfill ?? (await fetchBackfill(client, name)));
    });
  },
});

/** Null if no new backfill is requested. */
function readBackfillOptions(args: ScheduleBackfillArgs) {
  const [from, to] = [args.from ?? null, args.to ?? null];
  const maxParallel = args["max-parallel"];
  const rerun = args.rerun === true;
  const dryRun = args["dry-run"] === true;
  const [fromStep] = stepFlag("from-step", args["from-step"]);
  const [onlyStep] = stepFlag("only", args.only);
  const ignoreNeeds = args["ignore-needs"] === true;
  const options = { rerun, dryRun, ignoreNeeds, fromStep, onlyStep };
  const isPlain = maxParallel === undefined && !Object.values(options).some(Boolean);
  if (from === null && to === null && isPlain) return null;
  if (args.cancel) {
    throw new UsageError("--cancel cannot be combined with the options of a new backfill");
  }
  if (from === null || to === null) {
    throw new UsageError("a backfill needs --from and --to", "--from 2026-12-01 --to 2026-12-07");
  }
  return { from, to, maxParallel: maxParallel ?? 1, ...options };
}

async function fetchBackfill(client: Client, name: string): Promise<Backfill> {
  const backfill = orFail(await client.getSchedule(name)).schedule?.backfill;
  if (backfill !== undefined) return backfill;
  const hint = `start one: nl schedule backfill ${name} --from DATE --to DATE`;
  throw nlFailure("not_found", `schedule ${name} has no backfill`, hint);
}

async function report(
  client: Client,
  io: CommandContext<ScheduleBackfillArgs>,
  first: Backfill,
): Promise<number> {
  const name = firstArgument(io.args);
  const waits = io.args.wait === true;
  const backfill = waits ? await follow(client, io, first) : first;
  const { from, to, timezone } = backfill;
  const fields = [
    ["schedule", name],
    ["from", zonedTime(from, timezone)],
    ["to", zonedTime(to, timezone)],
    ["backfill", backfillText(backfill)],
  ] as const;
  printRecord({ fields, data: backfillRecord(backfill), name }, io);
  if (backfill.completed > 0) await printRemarksOfRange(client, { name, from, to }, io.world);
  if (backfill.failed > 0) await printFailedRuns(client, io, backfill);
  return waits && backfill.state !== "completed" ? 1 : 0;
}

/** The times of the backfill that are still failed: a rerun may have repaired some. */
async function printFailedRuns(
  client: Client,
  { args, world }: CommandContext,
  range: Backfill,
): Promise<void> {
  const name = firstArgument(args);
  const { runs, timezone } = await readHistory(client, name, { from: range.from, to: range.to });
  const failures = await failuresByTime(client, name, runs);
  const lines = [...failures]
    .toReversed()
    .flatMap(([at, { jobs }]) =>
      jobs.length === 0 ? `${name} ${runDate(at, timezone)}` : jobs.map(failureLine),
    );
  const more = runs.filter(hasFailed).length - failures.size;
  if (more > 0) lines.unshift(`${more} earlier runs; see nl schedule history ${name}`);
  for (const line of lines) world.err(`nl: failed: ${displayLine(line, world.errIsTerminal)}\n`);
  const first = [...failures.values()].at(-1);
  if (first === undefined) return;
  const run = await client.getRun(name, first.date);
  if (run.ok) printRepairHint(name, run.value, world);
}

async function follow(client: Client, { args, world }: CommandContext, first: Backfill) {
  const name = firstArgument(args);
  let backfill = first;
  for (let lastPrinted = ""; backfill.state === "running";) {
    if (backfillText(backfill) !== lastPrinted) world.err(`${backfillText(backfill)}\n`);
    lastPrinted = backfillText(backfill);
    await Bun.sleep(POLL_MILLIS);
    backfill = await fetchBackfill(client, name);
  }
  if (backfill.id === first.id) return backfill;
  const message = `another backfill of ${name} has replaced this one, so its result is unknown`;
  throw nlFailure("expired", message, `nl schedule history ${name}`);
}

function actionText({ skip, beforeRecords, unknown, outOfDate }: BackfillTimeRecord): string {
  if (skip) return ["skip: already succeeded", ...runNotes({ outOfDate })].join("; ");
  if (beforeRecords) return "run: older than the records";
  return unknown ? "run: result unknown" : "run";
}

const printing = (timezone: string): Printing<BackfillTimeRecord> => ({
  columns: [
    { title: "TIME", value: ({ at }) => zonedTime(Date.parse(at), timezone) },
    { title: "ACTION", value: actionText },
  ],
  name: ({ at }) => at,
});
