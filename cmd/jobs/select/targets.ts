import type { Client, Job, Target } from "../../../engine/client/client.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { fromFailure } from "../../../engine/model/error-code.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { WORDS_MAX } from "../../../engine/model/jobs/id-words.ts";
import { OTHER_RUN_TEXT } from "../../../engine/model/notes/run-changes.ts";
import { newerFilesText } from "../../../engine/schedules/model-outcomes.ts";
import { runDate } from "../../../engine/ui/view/runs/run-text.ts";
import { firstArgument } from "../../cli/args.ts";
import { NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import type { CpArgs } from "../../output/cp.ts";
import { type NamedRun, runName } from "../../schedules/named-run.ts";
import { isArray } from "./current-jobs.ts";
import { type SelectionArgs, selectionOf } from "./selection.ts";

export type TargetFinder = Pick<Client, "selectJobs">;

type Selector = Parameters<Client["selectJobs"]>[0];

/** The job that a command reads. `stepForm` is how the command takes a step's name, for a hint. */
type WantedJob = {
  readonly word: string | null;
  readonly step: string | null;
  readonly reads: "files" | "result";
  readonly stepForm: string;
};

/** What each word means. Only a single word comes with its job or run. */
export async function findTargets(
  client: TargetFinder,
  words: readonly string[],
  {
    date,
    stale = false,
  }: { readonly date?: string | undefined; readonly stale?: boolean | undefined } = {},
): Promise<readonly Target[]> {
  const filter = { stale, limit: 1 };
  const targets: Target[] = [];
  for (let at = 0; at < words.length; at += WORDS_MAX) {
    const selector = { words: words.slice(at, at + WORDS_MAX), date, filter };
    targets.push(...orFail(await client.selectJobs(selector)).targets);
  }
  return targets;
}

export async function findTarget(client: TargetFinder, selector: Selector): Promise<Target> {
  const filter = { ...selector.filter, limit: 1 };
  const [target] = orFail(await client.selectJobs({ ...selector, filter })).targets;
  assert(target !== undefined, "each word has a target");
  return target;
}

/** Throws the error of a name. An unknown id is left to the call that takes it, like any other. */
export function checked(target: Target): Target {
  const isId = target.kind === "" && target.id !== "";
  if (target.failure && !isId) throw new NlFailure(fromFailure(target.failure));
  return target;
}

/** Null for a job. Prints what the user may not expect of the choice. */
export function runOfTarget(
  { run, kind, isByName }: Target,
  { args, world }: CommandContext<SelectionArgs>,
): NamedRun | null {
  if (run?.flow === undefined) return null;
  const { flow, lastAt } = run;
  const using = `nl: using ${runName(flow)}`;
  if (run.mayBeAmbiguous) world.err(`${using}; ${OTHER_RUN_TEXT}\n`);
  if (run.newerFilesDate) world.err(`note: ${newerFilesText(run.newerFilesDate)}\n`);
  if (kind === "schedule" && args.date === undefined && lastAt !== flow.scheduledAt) {
    const later = runDate(lastAt, flow.timezone);
    world.err(`${using}; that for ${later} has no jobs, or had nothing to do\n`);
  }
  return { ...run, flow, isByName };
}

/** For the commands of `nl flow`. */
export async function findRun(
  client: TargetFinder,
  context: CommandContext<SelectionArgs>,
): Promise<NamedRun> {
  const { args } = context;
  const word = firstArgument(args);
  if (word === "") throw new UsageError("the id or name is empty", "list flows with nl flow ls");
  const target = await findTarget(client, { filter: { flow: word }, date: args.date });
  const run = runOfTarget(checked(target), context);
  assert(run !== null, "a flow's word is a run or an error");
  return run;
}

/** For a command that takes one job. A run of one step stands for it. */
export async function findJob(
  client: TargetFinder,
  word: string,
): Promise<{ readonly id: string; readonly isByName: boolean }> {
  if (isJobId(word)) return { id: word, isByName: false };
  const target = await findTarget(client, { words: [word], oneJob: { step: "", reads: "" } });
  const { job, id, isByName } = checked(withStepHint(target, `use the id of one: nl ps ${word}`));
  return { id: job?.id ?? id, isByName };
}

/**
 * The job of a word, or a step of the run in `--flow`. Only an id, `--attempt` or `--state` chooses
 * work that has not completed. `latestRuns`: an array stands for the latest run of each element.
 */
export async function findJobToRead(
  client: TargetFinder,
  { word, step, reads, stepForm }: WantedJob,
  context: CommandContext<SelectionArgs & Pick<CpArgs, "attempt">>,
): Promise<{ readonly job: Job; readonly latestRuns: boolean }> {
  const { args } = context;
  const target = await findTarget(client, oneJobSelector({ word, step, reads }, args));
  const run = runOfTarget(target, context);
  const words = `${target.word}${run?.date ? ` --date ${run.date}` : ""}`;
  const { failure, job, incomplete } = withStepHint(
    target,
    `name one, with --flow ${words} ${stepForm}`,
  );
  if (failure) throw new NlFailure(fromFailure(failure));
  if (run === null && word !== null && step !== null)
    throw new UsageError("an id cannot be combined with --name", "use one of them");
  assert(job !== undefined, "a target without an error has its job");
  if (args.state !== undefined) requireState(job, context);
  else if (incomplete && args.attempt === undefined) throw new NlFailure(fromFailure(incomplete));
  return { job, latestRuns: target.isByName || run !== null };
}

function requireState(job: Job, { args, world }: CommandContext<SelectionArgs>): void {
  const { states = [] } = selectionOf(args, world, []);
  const step = cleanLine(job.spec?.name ?? "");
  if (isArray(job)) {
    const hint = `to select its elements by their state, use --name ${step} instead`;
    throw new UsageError(`step ${step} is an array`, hint);
  }
  if (states.includes(job.state)) return;
  const hint = `to read it anyway, use --state ${job.state}`;
  throw nlFailure("wrong_state", `job ${job.id} of step ${step} is ${job.state}`, hint);
}

/** With `--flow`, the word is a step. Without a word, `--name` is the name of a job. */
function oneJobSelector(
  { word, step, reads }: Omit<WantedJob, "stepForm">,
  args: SelectionArgs,
): Selector {
  const { flow, date } = args;
  if (flow !== undefined)
    return { filter: { flow }, date, oneJob: { step: word ?? step ?? "", reads } };
  const oneJob = { step: step ?? "", reads };
  return word === null
    ? { filter: { name: oneJob.step }, date, oneJob }
    : { words: [word], date, oneJob };
}

/** The server's hint for a run with several steps is that of REST. */
const withStepHint = (target: Target, hint: string): Target =>
  target.run && target.failure?.code === "invalid_argument"
    ? { ...target, failure: { ...target.failure, hint: cleanLine(hint) } }
    : target;

/** For an empty selection: rejects a `--name` that can never match, as the run has no such step. */
export async function checkStepName(
  client: TargetFinder,
  run: NamedRun | null,
  args: SelectionArgs,
): Promise<void> {
  const step = args.name ?? "";
  if (run === null || step === "" || step.includes("*")) return;
  if (!run.hasFlow) {
    const names = run.steps.flatMap(({ name, job }) => [name, job?.spec?.name]);
    if (names.length === 0 || names.includes(step)) return;
    const message = cleanLine(`${run.flow.schedule} has no step ${step}`);
    throw nlFailure("not_found", message, "its run is a single job, so omit --name");
  }
  const selector = { words: [run.flow.id], oneJob: { step, reads: "" } };
  const { failure, job } = await findTarget(client, selector);
  if (failure?.code === "not_found") throw new NlFailure(fromFailure(failure));
  if (!job?.array) return;
  throw new UsageError(
    cleanLine(`--name cannot select the element ${step}; its id is ${job.id}`),
    "use the id instead of --flow and --name",
  );
}
