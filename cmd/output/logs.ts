import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { timeArg, timeFlag } from "../cli/input/time-flags.ts";
import type { Invocation } from "../cli/invocation.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { FINISHED_STATES, LIVE_STATES } from "../jobs/select/job-states.ts";
import { checkStepName } from "../jobs/select/resolve-step.ts";
import { selectRun } from "../jobs/select/run-selection.ts";
import {
  SELECT_ARGS,
  SELECT_REPEAT,
  type Selected,
  selectedJobs,
  selectionOf,
} from "../jobs/select/selection.ts";
import { outputFormat } from "../print/print.ts";
import { DATE_ARGS, noteLastRun, noteOutcome } from "../schedules/named-run.ts";
import { deletedElementsNote, deletedStepNotes } from "./deleted-notes.ts";
import { expandArrays } from "./expand-arrays.ts";
import { noteFailures, withLabels } from "./log-labels.ts";
import { noteNewerRun } from "./note-newer-run.ts";
import { type LogOptions, readLogs } from "./read-logs.ts";

const TAIL_BYTES_MAX = 64 * 1024 * 1024;
const LINES_MAX = 10_000_000;

/** In this command, time flags filter the output, not the jobs. */
const { since: _since, until: _until, ...WHICH_ARGS } = SELECT_ARGS;

export const logs = command({
  name: "logs",
  summary: "Print the stdout and stderr of jobs",
  operation: "Jobs.ReadOutput",
  examples: [
    "nl logs 01j9xk5a",
    "nl logs -f 01j9xk5a",
    "nl logs -t --lines 20 01j9xk5a",
    "nl logs nightly --date yesterday --state failed",
    "nl logs --state failed --lines 5",
    "nl logs -f -l batch=nightly --since 10m",
  ],
  args: {
    follow: switchFlag("Follow the output until the job finishes", "f"),
    lines: valueFlag("N", "Show only the last N lines", "n"),
    since: timeArg("Show only output since this time"),
    times: switchFlag("Show a timestamp on each line", "t"),
    attempt: valueFlag("N", "Attempt number (default: the latest)"),
    tail: valueFlag("BYTES", "Show only the last BYTES bytes (approximate)"),
    ...WHICH_ARGS,
    ...DATE_ARGS,
  },
  repeat: SELECT_REPEAT,
  foreign: { "--grep": "nl logs --all 2>&1 | grep TEXT; nl inspect ID then names the run" },
  positionals: {
    name: "ID",
    min: 1,
    max: Number.POSITIVE_INFINITY,
    orFlags: Object.keys(WHICH_ARGS),
  },
  run: usingClient(async (client, { invocation, world }) => {
    const options = readLogOptions(invocation, world);
    const given = { invocation: invocation.without("since"), world };
    const run = await selectRun(client, given);
    if (run === null) noteOutcome(await noteLastRun(client, invocation.text("flow"), world), world);
    const context = { invocation: run?.invocation ?? given.invocation, world };
    const states = defaultStates(options, run !== null);
    const groups: (readonly Selected[])[] = [];
    const {
      flow = "",
      name,
      array,
      states: wanted = [],
    } = selectionOf(context.invocation, world, states);
    const isNamed = (flow !== "" || name !== "") && array === "";
    const selects = {
      latestRuns: isNamed || invocation.positionals.length > 0,
      withStanding: true,
    };
    const notes = new Set<string | null>(await deletedStepNotes(client, { flow, name }));
    const pages = run?.jobs ? [run.jobs] : selectedJobs(client, context, { states, selects });
    for await (const page of pages) {
      const writers = page.map((one) => {
        const latestRuns = one.isByName ?? isNamed;
        return expandArrays(client, one, { states: wanted, flow, latestRuns }, (job, found) => {
          if (!latestRuns) noteNewerRun(job, world);
          notes.add(outOfDateNote(job));
          if (hasAllFinished(wanted)) notes.add(deletedElementsNote(job, found, latestRuns));
        });
      });
      groups.push(...(await Promise.all(writers)));
    }
    printRepairNotes(notes, world);
    // Lists start with the newest job, but a flow is read from its first step.
    const jobs = (flow === "" ? groups : groups.toReversed()).flat();
    if (jobs.length === 0) {
      await checkStepName(client, context.invocation);
      world.err("no jobs match\n");
    }
    if (options.follow && jobs.some(({ job }) => (job?.array ?? "") !== "")) {
      world.err("nl: array elements that start later are not followed\n");
    }
    noteFailures(jobs, world);
    return readLogs(client, withLabels(jobs), { options, format: outputFormat(invocation), world });
  }),
});

const hasAllFinished = (states: readonly string[]): boolean =>
  states.length === 0 || FINISHED_STATES.every((state) => states.includes(state));

/** Following a run includes the steps that have finished, as following a job includes its past. */
function defaultStates({ follow }: LogOptions, isRun: boolean): readonly string[] {
  if (!follow) return ["running", ...FINISHED_STATES];
  return isRun ? [...LIVE_STATES, ...FINISHED_STATES] : LIVE_STATES;
}

function readLogOptions(invocation: Invocation, world: World): LogOptions {
  const lines = invocation.integer("lines", 1, LINES_MAX);
  const tailBytes = invocation.integer("tail", 1, TAIL_BYTES_MAX);
  if (lines !== null && tailBytes !== null) {
    throw new UsageError("--lines and --tail cannot be used together", "--tail counts bytes");
  }
  if (tailBytes !== null && world.errIsTerminal)
    world.err(`nl: --tail counts bytes; for lines, use -n ${tailBytes}\n`);
  return {
    follow: invocation.isSet("follow"),
    attempt: invocation.integer("attempt", 1, 1_000_000),
    lines,
    tailBytes: tailBytes ?? 0,
    showsTimes: invocation.isSet("times"),
    since: timeFlag("since", invocation, world),
  };
}
