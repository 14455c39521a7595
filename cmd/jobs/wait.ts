import type { Client, Job } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { fromFailure } from "../../engine/model/error-code.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { formatCount } from "../../engine/ui/view/format.ts";
import { type Args, isAnyGiven, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { createWaitLimit, type WaitLimit, waitLimit } from "../cli/input/wait-timeout.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET, EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { outputFormat } from "../print/print.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { DATE_ARGS, onlyJob, outcomeSentence } from "../schedules/named-run.ts";
import { printFailedJobs } from "../schedules/run-failures.ts";
import { waitForRun, whenStarted } from "../schedules/wait-for-run.ts";
import { jobExitCode } from "./job-exit-code.ts";
import { type ElementReader, NotePrinter } from "./notes/note-printer.ts";
import { reportEnd } from "./notes/report-end.ts";
import { listLine } from "./select/call-each.ts";
import { isArray, isCurrent, isReplacedElement } from "./select/current-jobs.ts";
import { collectJobs } from "./select/job-pages.ts";
import { LIVE_STATES } from "./select/job-states.ts";
import { type JobSelector, jobsOf, type Selection, selectJobs } from "./select/select-jobs.ts";
import { hasFilter, isOneWord, SELECT_ARGS, type Selected, SOME_JOBS } from "./select/selection.ts";
import { findTarget, findTargets } from "./select/targets.ts";
import { reportWaiting } from "./submit/report-waiting.ts";

/** Naming the run of a failed job takes a call, so only the first failures are named. */
const NAMED_MAX = 10;
const POLL_MILLIS = 500;

const FLAGS = {
  ...SELECT_ARGS,
  ...DATE_ARGS,
  any: switchFlag("Wait only for the first job to finish and return its exit code"),
  timeout: valueFlag("TIME", "Stop waiting after this time and exit 9"),
};

type WaitArgs = Args<typeof FLAGS>;

export const wait = command({
  name: "wait",
  summary: "Wait for jobs or runs to finish; for a single job, return its exit code",
  operation: "Jobs.WaitJob",
  examples: [
    "nl wait 01j9xk5a",
    "nl wait --timeout 10m 01j9 01ja",
    "nl wait nightly --date yesterday",
    "nl ps -q | nl wait - -o jsonl",
    "nl wait --any --label batch=7",
  ],
  args: FLAGS,
  positionals: SOME_JOBS.positionals,
  async run(args, world) {
    const limit = waitLimit(args, world);
    const waiting = { args, world, limit };
    return withClient(waiting, (client) => waitForSelection(client, waiting));
  },
});

type Waiter = ElementReader & JobSelector & Pick<Client, "waitJob" | "waitJobs" | "getJob">;
type Waiting = CommandContext<WaitArgs> & {
  readonly limit: WaitLimit;
  /** By id, the selected jobs that count together with reruns: by their name, or by a filter. */
  readonly amended?: ReadonlyMap<string, Selected>;
  /** By the id of each of their jobs, the selected flows. */
  readonly flows?: ReadonlyMap<string, string>;
};

const WANTED = { states: [], marksReplaced: true };

/** The timeout also applies while ids are still being read. */
async function waitForSelection(client: Client, waiting: Waiting): Promise<number> {
  const { args, limit } = waiting;
  const selections = await limit.within(selectJobs(client, waiting, WANTED));
  const { run, isWhole } = selections?.[0] ?? {};
  if (!run || !isWhole || !isOneWord(args) || args.any)
    return waitForJobs(client, selections, waiting);
  const started = await limit.within(whenStarted(client, run, waiting));
  if (started === null || started.hasFlow) return waitForRun(client, started, waiting);
  // The run of one job has the exit code of that job.
  const known = onlyJob(started);
  const one = { id: known.id, job: null, known, isByName: true };
  return waitForIds(client, [one.id], { ...waiting, amended: new Map([[one.id, one]]) });
}

/** `selections` is null if the time limit has already passed. */
export async function waitForJobs(
  client: Waiter,
  selections: readonly Selection[] | null,
  waiting: Waiting,
): Promise<number> {
  const { args, limit } = waiting;
  const awaited = selections && (await limit.within(jobsToWaitFor(client, selections, waiting)));
  const code = await waitForIds(client, awaited?.ids ?? null, { ...waiting, ...awaited });
  if (code !== 0 || args.any) return code;
  return flowsExitCode(client, selections ?? [], waiting);
}

/** A flow can have failed although each of its stored jobs has completed. */
async function flowsExitCode(
  client: Waiter,
  selections: readonly Selection[],
  waiting: Waiting,
): Promise<number> {
  const { limit, world } = waiting;
  for (const { run, isWhole } of selections) {
    if (!run?.hasFlow || !isWhole) continue;
    const state = await limit.within(finalState(client, run.flow.id, limit));
    if (state === null) return waitForIds(client, null, waiting);
    if (state === "completed") continue;
    world.err(`nl: ${outcomeSentence({ ...run.flow, state })}\n`);
    return EXIT_PARTLY_FAILED;
  }
  return 0;
}

/** The state of a job with the reruns of its elements, or of a flow with its partial reruns. */
async function finalState(client: Waiter, id: string, { signal }: WaitLimit): Promise<string> {
  for (;;) {
    const { run, state, wholeState, failure } = await findTarget(client, { words: [id] });
    if (failure) throw new NlFailure(fromFailure(failure));
    const now = run ? state : wholeState;
    if (!LIVE_STATES.includes(now) || signal.aborted) return now;
    await pause(POLL_MILLIS, signal);
  }
}

/** For `--wait`. The records go to standard error, so that standard output has only the new ids. */
export function waitForNew(
  client: Waiter,
  ids: readonly string[],
  { args, world }: CommandContext<WaitArgs>,
): Promise<number> {
  return waitForIds(client, ids, {
    args: { ...args, output: undefined, quiet: undefined },
    world: { ...world, out: world.err },
    limit: createWaitLimit(world.interrupted),
  });
}

/** `ids` is null if the time limit has already passed. */
async function waitForIds(
  client: Waiter,
  ids: readonly string[] | null,
  waiting: Waiting,
): Promise<number> {
  const { args, world } = waiting;
  const [only] = ids ?? [];
  let code: number | null = null;
  if (ids !== null) {
    code =
      ids.length === 1 && only !== undefined
        ? await waitForOne(client, only, waiting)
        : await waitForAll(client, ids, waiting);
  }
  if (code !== null) return code;
  if (world.interrupted.aborted) return EXIT_INTERRUPTED;
  world.err(`nl: not finished after ${args.timeout}\n`);
  return EXIT_NOT_MET;
}

type Awaiting = Pick<Waiting, "amended" | "flows"> & { readonly ids: readonly string[] };

async function jobsToWaitFor(
  client: Waiter,
  selections: readonly Selection[],
  context: Waiting,
): Promise<Awaiting> {
  const parts = await Promise.all(selections.map((one) => jobsOf([one])));
  const jobs = parts.flat().filter(isCurrent);
  const ids = jobs.map(({ id }) => id);
  const isAmended = ({ replaced, isByName }: Selected) => replaced !== undefined || isByName;
  const amended = new Map(jobs.filter(isAmended).map((one) => [one.id, one]));
  const flows = new Map(
    selections.flatMap(({ run }, at) =>
      run?.hasFlow ? (parts[at] ?? []).map(({ id }) => [id, run.flow.id] as const) : [],
    ),
  );
  if (ids.length === 0 && selections[0]?.isListed)
    await rejectUnmatched(client, selections[0], context);
  if (ids.length <= 1) return { amended, flows, ids };
  // Standard input may contain id prefixes.
  const whole = ids.map(async (id) =>
    isJobId(id) ? id : (orFail(await client.getJob(id)).job?.id ?? id),
  );
  return { amended, flows, ids: [...new Set(await Promise.all(whole))] };
}

/** A batch that has finished has no running jobs, but a mistyped filter has none in any state. */
async function rejectUnmatched(
  client: Waiter,
  { filter, isWhole }: Selection,
  { args }: Waiting,
): Promise<void> {
  if (isWhole || !(hasFilter(args, "state", "all") || args.flow !== undefined)) return;
  if (args.state !== undefined) {
    if ((await collectJobs(client, { ...filter, states: [] }, 1)).length > 0) return;
  }
  throw nlFailure("not_found", "no jobs match", "to list all jobs: nl ps --all");
}

/** An array has completed if the run of each element that counts has. */
async function withoutReplaced(client: Waiter, ended: Job, waiting: Waiting): Promise<Job> {
  const one = waiting.amended?.get(ended.id);
  const state = one && mayBeArray(one) ? await amendedState(client, one, waiting) : ended.state;
  if (state === ended.state) return ended;
  return { ...ended, state, reason: state === "completed" ? "" : "elements", detail: "" };
}

const mayBeArray = ({ job, known }: Selected): boolean => {
  const seen = job ?? known;
  return seen === undefined || isArray(seen);
};

async function amendedState(client: Waiter, one: Selected, waiting: Waiting): Promise<string> {
  if (one.replaced === undefined) return finalState(client, one.id, waiting.limit);
  if (one.job?.finishedAt && one.remainingState) return one.remainingState;
  // It was unfinished when it was selected.
  const jobs = await jobsOf(
    await selectJobs(client, { ...waiting, args: { ...waiting.args, state: undefined } }, WANTED),
  );
  const now = jobs.find(({ id }) => id === one.id);
  return now?.remainingState || finalState(client, one.id, waiting.limit);
}

async function waitForOne(client: Waiter, id: string, waiting: Waiting): Promise<number | null> {
  const hasStarted = reportWaiting(client, { jobId: id, world: waiting.world });
  const answer = await waiting.limit.within(client.waitJob(id, waiting.limit.signal));
  hasStarted();
  if (answer === null) return null;
  const job = await withoutReplaced(client, orFail(answer), waiting);
  record([job], waiting);
  await nameFailedRuns(client, [job], waiting);
  return reportEnd(job, { client, world: waiting.world });
}

/** Returns 0 if all jobs completed, the first job's exit code with --any, or null on timeout. */
async function waitForAll(
  client: Waiter,
  ids: readonly string[],
  waiting: Waiting,
): Promise<number | null> {
  const { args, world, limit } = waiting;
  const progress = new ProgressLine(world);
  const ends = client.waitJobs(ids, limit.signal)[Symbol.asyncIterator]();
  using notes = new NotePrinter(world);
  const awaited = new Set(ids);
  const addNotes = async (jobs: readonly Job[]): Promise<void> => {
    for (const job of jobs) {
      notes.add(job);
      const array = waiting.amended?.get(job.id);
      const isSkipped = (element: Job): boolean =>
        awaited.has(element.id) || (array !== undefined && isReplacedElement(array, element));
      await notes.addElements(client, job, isSkipped);
    }
  };
  let over = 0;
  const failed: string[] = [];
  while (over < ids.length) {
    const next = await limit.within(ends.next());
    progress.clear();
    if (next === null || next.done === true) return null;
    const ended = orFail(next.value);
    const jobs = await Promise.all(ended.map((job) => withoutReplaced(client, job, waiting)));
    const [first] = jobs;
    if (args.any && first !== undefined) {
      record([first], waiting);
      return reportEnd(first, { client, world });
    }
    record(jobs, waiting);
    if (failed.length < NAMED_MAX) await nameFailedRuns(client, jobs, waiting);
    await addNotes(jobs);
    failed.push(...jobs.filter((job) => jobExitCode(job) !== 0).map(({ id }) => id));
    over += jobs.length;
    const counts =
      `${formatCount(over)} of ${formatCount(ids.length)} finished, ${formatCount(failed.length)} ` +
      "failed or cancelled";
    progress.show(over / ids.length, counts);
  }
  progress.clear();
  return (await areExcused(client, failed, waiting)) ? 0 : EXIT_PARTLY_FAILED;
}

/** An id shows neither the schedule nor the day of a job that has failed. */
async function nameFailedRuns(
  client: Waiter,
  jobs: readonly Job[],
  { world }: Waiting,
): Promise<void> {
  for (const ended of jobs.filter(({ state }) => state === "failed").slice(0, NAMED_MAX)) {
    // A wait for several jobs returns them without their specs.
    const found = ended.spec === undefined ? await client.getJob(ended.id) : null;
    const job = found?.ok ? found.value.job : ended;
    if (job?.schedule) await printFailedJobs(client, [{ job }], world);
  }
}

/** A flow completes in spite of skipped steps and allowed failures. */
async function areExcused(
  client: Waiter,
  failed: readonly string[],
  { flows }: Waiting,
): Promise<boolean> {
  const ids = [...new Set(failed.map((id) => flows?.get(id) ?? ""))];
  if (ids.includes("")) return false;
  return (await findTargets(client, ids)).every(({ state }) => state === "completed");
}

/** Whether to print one line per job. For a single known job the exit code is enough by default. */
function isRecorded({ args }: Waiting): boolean {
  const isRequested = isAnyGiven(args, ["output", "quiet", "any"]);
  return isRequested || !isOneWord(args);
}

function record(jobs: readonly Job[], waiting: Waiting): void {
  if (!isRecorded(waiting)) return;
  const format = outputFormat(waiting.args);
  const lines = jobs.map((job) => {
    const { id, state, reason, exitCode = null, signal, detail } = job;
    const name = job.spec?.name ?? job.name ?? null;
    const data = { id, name, state, exitCode, reason, signal, detail };
    // Scripts read the second word as a state.
    const outcome = reason === "skipped" && waiting.world.outIsTerminal ? reason : state;
    return listLine(data, `${id} ${outcome} ${exitCode ?? "-"}`, format);
  });
  waiting.world.out(lines.join(""));
}
