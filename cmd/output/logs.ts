import type { Client, Job } from "../../engine/client/client.ts";
import {
  type Args,
  flagNames,
  integerFlag,
  integerValue,
  isAnyGiven,
  switchFlag,
  valueFlag,
} from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { timeArg, timeFlag } from "../cli/input/time-flags.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { inSubmissionOrder, isCurrent } from "../jobs/select/current-jobs.ts";
import { FINISHED_STATES, LIVE_STATES } from "../jobs/select/job-states.ts";
import { jobsOf, type Selection, selectJobs } from "../jobs/select/select-jobs.ts";
import {
  isNamed,
  SELECT_ARGS,
  type Selected,
  SOME_JOBS,
  selectionOf,
} from "../jobs/select/selection.ts";
import { outputFormat } from "../print/print.ts";
import { DATE_ARGS, noteOutcome } from "../schedules/named-run.ts";
import { batchedOutputs } from "./batched-outputs.ts";
import { deletedElementsNote, deletedStepNotes } from "./deleted-notes.ts";
import { eachAttempt } from "./each-attempt.ts";
import { expandArrays, expandGroups, withLatestOutput } from "./expand-arrays.ts";
import { type NamedJob, noteFailures, withLabels, withNames } from "./log-labels.ts";
import { noteNewerRun } from "./note-newer-run.ts";
import { type LogOptions, readLogs } from "./read-logs.ts";
import { deletedRunsNote, jobsOfSchedule, wholeSchedule } from "./schedule-logs.ts";

const TAIL_BYTES_MAX = 64 * 1024 * 1024;
const LINES_MAX = 10_000_000;

/** In this command, time flags filter the output, not the jobs. */
const { since: _since, until: _until, ...WHICH_ARGS } = SELECT_ARGS;

/** With one of these flags, a filter also selects the jobs that a rerun has replaced. */
const KEEPS_REPLACED = ["state", "all", "attempt"] as const;

/** These select one piece of work. The other filters select from the cluster's whole past. */
const BATCH_FLAGS = ["label", "name", "flow", "array"] as const;

const FLAGS = {
  follow: switchFlag("Follow the output until the job finishes", "f"),
  lines: integerFlag("Show only the last N lines", { min: 1, max: LINES_MAX }, "n"),
  since: timeArg("Show only output since this time"),
  times: switchFlag("Show a timestamp on each line", "t"),
  attempt: valueFlag("N|all", "Attempt number, or all attempts (default: the latest)"),
  tail: {
    ...integerFlag("Show only the last BYTES bytes (approximate)", { min: 1, max: TAIL_BYTES_MAX }),
    valueHint: "BYTES",
  },
  ...WHICH_ARGS,
  all: switchFlag("Select all jobs; with a schedule and --attempt all, all its runs"),
  ...DATE_ARGS,
};

export type LogsArgs = Args<typeof FLAGS>;

export const logs = command({
  name: "logs",
  summary: "Print the stdout and stderr of jobs",
  operation: "Jobs.ReadOutput",
  examples: [
    "nl logs 01j9xk5a",
    "nl logs -f 01j9xk5a",
    "nl logs -t --lines 20 01j9xk5a",
    "nl logs nightly --date yesterday --state failed",
    "nl logs nightly --all --since 7d --attempt all",
    "nl logs --state failed --lines 5",
    "nl logs -f -l batch=nightly --since 10m",
  ],
  args: FLAGS,
  foreign: {
    "--grep": "nl logs SCHEDULE --all --attempt all 2>&1 | grep TEXT; for all jobs, omit SCHEDULE",
  },
  positionals: { ...SOME_JOBS.positionals, orFlags: flagNames(WHICH_ARGS) },
  run: usingClient(async (client, { args, world }) => {
    const options = readLogOptions(args, world);
    const given = { args: { ...args, since: undefined }, world };
    const schedule = await wholeSchedule(client, { args, world });
    const gaps = new Set<string | null>();
    const jobs = await (schedule === null
      ? jobsToRead(client, given, gaps)
      : selectAllRuns(client, given, { schedule, since: options.since }));
    const parts = hasAllAttempts(args) ? await eachAttempt(client, jobs) : jobs;
    if (parts.length === 0 && jobs.length > 0) world.err("no attempts match\n");
    const format = outputFormat(args);
    const reading = { options: { ...options, skipsDenied: schedule !== null }, format, world };
    const readOutput = batchedOutputs(
      client,
      parts.flatMap(({ job }) => job ?? []),
    );
    const code = await readLogs({ ...client, readOutput }, withLabels(parts), reading);
    const isPartial = options.failsAtGap && gaps.values().some(Boolean);
    return code === 0 && isPartial ? EXIT_PARTLY_FAILED : code;
  }),
});

/** Adds a note to `gaps` for the selected steps and elements that have been deleted. */
async function jobsToRead(
  client: Client,
  context: CommandContext<LogsArgs>,
  gaps: Set<string | null>,
): Promise<readonly NamedJob[]> {
  const { args, world } = context;
  const isOfName = isAnyGiven(args, ["flow", "name"]);
  const selections = await selectJobs(client, context, {
    states: defaultStates(args, isNamed(args)),
    selects: {
      withStanding: true,
      ...(isOfName && !args.array && { latestRuns: true }),
    },
    marksReplaced: omitsReplaced(args),
    expandsArrays: true,
  });
  const reading = {
    ...context,
    gaps,
    notes: new Set<string | null>(),
    fetched: new Map<string, Job>(),
  };
  const parts = await Promise.all(selections.map((one) => expandSelection(client, one, reading)));
  // Two words may mean the same job.
  const jobs = [...new Map(parts.flat().map((one) => [one.id, one])).values()];
  const { notes, fetched } = reading;
  noteReplacedJobs(jobs, world);
  printRepairNotes([...gaps, ...notes], world);
  if (jobs.length === 0) world.err("no jobs match\n");
  if (args.follow && jobs.some(({ job }) => (job?.array ?? "") !== "")) {
    world.err("nl: array elements that start later are not followed\n");
  }
  noteFailures(jobs, world);
  return withNames(jobs).map((one) => ({ ...one, job: one.job ?? fetched.get(one.id) ?? null }));
}

type Reading = CommandContext<LogsArgs> & {
  readonly notes: Set<string | null>;
  readonly gaps: Set<string | null>;
  /** The jobs that were selected by a word. */
  readonly fetched: Map<string, Job>;
};

/** The jobs and elements that have the output, in the order in which it is printed. */
async function expandSelection(
  client: Client,
  selection: Selection,
  { args, world, notes, gaps, fetched }: Reading,
): Promise<readonly Selected[]> {
  const { run, isListed, filter } = selection;
  const { flow = "" } = filter;
  noteOutcome(run?.flow, world);
  const defaults = defaultStates(args, isNamed(args));
  const { states = [] } = selectionOf(args, world, defaults);
  for (const note of deletedStepNotes(run, filter.name, states)) gaps.add(note);
  const listed = await jobsOf([selection]);
  const isGrouped = omitsReplaced(args) && isListed;
  const printed = new Set(isGrouped ? listed.map(({ id }) => id) : []);
  const expand = (one: Selected): Promise<readonly Selected[]> => {
    const latestRuns = one.isByName ?? filter.latestRuns === true;
    return expandArrays(client, one, { states, flow, latestRuns }, (job, found) => {
      fetched.set(one.id, job);
      if (!isCurrent(one)) return;
      const isWithRerun = one.replaced !== undefined || printed.has(job.newerRun ?? "");
      if (!latestRuns && !isWithRerun) noteNewerRun(job, world);
      notes.add(outOfDateNote(job));
      if (hasAllFinished(states)) gaps.add(deletedElementsNote(job, found, latestRuns));
    });
  };
  return withLatestOutput(await expandGroups(inOutputOrder(listed, { isGrouped, flow }), expand));
}

const omitsReplaced = (args: LogsArgs): boolean => !isAnyGiven(args, KEEPS_REPLACED);

/** The output of these jobs stands in for that of a rerun that has not started. */
function noteReplacedJobs(jobs: readonly Selected[], world: CommandContext["world"]): void {
  for (const { job, replaced } of jobs) if (job && replaced) noteNewerRun(job, world);
}

/** Lists start with the newest job, but a batch or a flow is read from its first one. */
function inOutputOrder(
  listed: readonly Selected[],
  { isGrouped, flow }: { readonly isGrouped: boolean; readonly flow: string },
): readonly (readonly Selected[])[] {
  if (isGrouped) return inSubmissionOrder(listed, () => true);
  return (flow === "" ? listed : listed.toReversed()).map((one) => [one]);
}

async function selectAllRuns(
  client: Client,
  { args, world }: CommandContext<LogsArgs>,
  { schedule, since }: { readonly schedule: string; readonly since: number },
): Promise<readonly NamedJob[]> {
  const flags = { args: { ...args, positionals: [] }, world };
  const wanted = { states: defaultStates(args, true), limit: 1 };
  const [selection] = await selectJobs(client, flags, wanted);
  const jobs = await jobsOfSchedule(client, { ...selection?.filter, schedule }, since);
  printRepairNotes([await deletedRunsNote(client, schedule, since)], world);
  if (jobs.length === 0) world.err("no jobs match\n");
  noteFailures(jobs, world);
  return jobs;
}

const hasAllAttempts = (args: LogsArgs): boolean => args.attempt === "all";

const hasAllFinished = (states: readonly string[]): boolean =>
  states.length === 0 || FINISHED_STATES.every((state) => states.includes(state));

/** Following a run, an array or a batch includes its finished jobs, as a job includes its past. */
function defaultStates(args: LogsArgs, isRunOrArray: boolean): readonly string[] {
  // A job that waits for a retry has earlier attempts.
  if (hasAllAttempts(args)) return [...LIVE_STATES, ...FINISHED_STATES];
  if (!args.follow) return ["running", ...FINISHED_STATES];
  const isWhole = isRunOrArray || isAnyGiven(args, BATCH_FLAGS);
  return isWhole ? [...LIVE_STATES, ...FINISHED_STATES] : LIVE_STATES;
}

function readLogOptions(args: LogsArgs, world: World): LogOptions {
  const { lines = null, tail: tailBytes } = args;
  if (lines !== null && tailBytes !== undefined) {
    throw new UsageError("--lines and --tail cannot be used together", "--tail counts bytes");
  }
  if (hasAllAttempts(args) && args.follow) {
    throw new UsageError("--attempt all and --follow cannot be used together", "omit one of them");
  }
  if (tailBytes !== undefined && world.errIsTerminal)
    world.err(`nl: --tail counts bytes; for lines, use -n ${tailBytes}\n`);
  return {
    follow: args.follow === true,
    attempt: hasAllAttempts(args)
      ? null
      : (integerValue("attempt", args.attempt, { min: 1, max: 1_000_000 }) ?? null),
    lines,
    tailBytes: tailBytes ?? 0,
    showsTimes: args.times === true,
    since: timeFlag("since", args.since, world),
    failsAtGap: !world.outIsTerminal,
  };
}
