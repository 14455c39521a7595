import type { Client, Job } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { formatCount } from "../../engine/ui/view/format.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { createWaitLimit, type WaitLimit, waitLimit } from "../cli/input/wait-timeout.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET, EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { outputFormat } from "../print/print.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { noteLastRun } from "../schedules/named-run.ts";
import { printFailedJobs } from "../schedules/run-failures.ts";
import { jobExitCode } from "./job-exit-code.ts";
import { type ElementReader, NotePrinter } from "./notes/note-printer.ts";
import { reportEnd } from "./notes/report-end.ts";
import { listLine } from "./select/call-each.ts";
import { isCurrent, isReplacedElement } from "./select/current-jobs.ts";
import { remainingState } from "./select/replacements.ts";
import { checkStepName } from "./select/resolve-step.ts";
import {
  isOneWord,
  isSelection,
  SELECT_ARGS,
  SELECT_REPEAT,
  type Selected,
  SOME_JOBS,
  selectedJobs,
} from "./select/selection.ts";
import { reportWaiting } from "./submit/report-waiting.ts";

/** Naming the run of a failed job takes a call, so only the first failures are named. */
const NAMED_MAX = 10;

export const wait = command({
  name: "wait",
  summary: "Wait for jobs to finish; for a single job, return its exit code",
  operation: "Jobs.WaitJob",
  examples: [
    "nl wait 01j9xk5a",
    "nl wait --timeout 10m 01j9 01ja",
    "nl ps -q | nl wait - -o jsonl",
    "nl wait --any --label batch=7",
  ],
  args: {
    ...SELECT_ARGS,
    any: switchFlag("Wait only for the first job to finish and return its exit code"),
    timeout: valueFlag("TIME", "Stop waiting after this time and exit 9"),
  },
  repeat: SELECT_REPEAT,
  positionals: SOME_JOBS.positionals,
  async run(invocation, world) {
    const limit = waitLimit(invocation, world);
    return withClient({ invocation, world }, async (client) => {
      await limit.within(noteLastRun(client, invocation.text("flow"), world));
      return waitForJobs(client, { invocation, world, limit });
    });
  },
});

type Waiter = ElementReader &
  Pick<Client, "waitJob" | "waitJobs" | "getJob" | "listJobs" | "listNodes" | "getFlow">;
type Waiting = CommandContext & {
  readonly limit: WaitLimit;
  /** By id, the selected arrays of which reruns have replaced some elements. */
  readonly amended?: ReadonlyMap<string, Selected>;
};

/** The timeout also applies while ids are still being read. */
export async function waitForJobs(client: Waiter, waiting: Waiting): Promise<number> {
  const awaited = await waiting.limit.within(jobsToWaitFor(client, waiting));
  return waitForIds(client, awaited?.ids ?? null, { ...waiting, ...awaited });
}

/** For `--wait`. The records go to standard error, so that standard output has only the new ids. */
export function waitForNew(
  client: Waiter,
  ids: readonly string[],
  { invocation, world }: CommandContext,
): Promise<number> {
  return waitForIds(client, ids, {
    invocation: invocation.without("output").without("quiet"),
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
  const { invocation, world } = waiting;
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
  world.err(`nl: not finished after ${invocation.text("timeout")}\n`);
  return EXIT_NOT_MET;
}

type Awaiting = Pick<Waiting, "invocation" | "amended"> & { readonly ids: readonly string[] };

async function jobsToWaitFor(client: Waiter, context: Waiting): Promise<Awaiting> {
  const { invocation } = context;
  const ids: string[] = [];
  const amended = new Map<string, Selected>();
  for await (const page of selectedJobs(client, context, { states: [], marksReplaced: true })) {
    for (const one of page.filter(isCurrent)) {
      ids.push(one.id);
      if (one.replaced !== undefined) amended.set(one.id, one);
    }
  }
  if (ids.length === 0 && isSelection(invocation)) await rejectUnmatched(client, context);
  const [only = ""] = ids;
  if (ids.length === 1 && invocation.positionals[0] === "-" && (await isFlowId(client, only))) {
    const ofFlow = invocation.withPositionals([]).with(new Map([["flow", only]]));
    return jobsToWaitFor(client, { ...context, invocation: ofFlow });
  }
  if (ids.length <= 1) return { invocation, amended, ids };
  // Standard input may contain id prefixes.
  const whole = ids.map(async (id) =>
    isJobId(id) ? id : (orFail(await client.getJob(id)).job?.id ?? id),
  );
  return { invocation, amended, ids: [...new Set(await Promise.all(whole))] };
}

/** A batch that has finished has no running jobs, but a mistyped filter has none in any state. */
async function rejectUnmatched(client: Waiter, { invocation, world }: Waiting): Promise<void> {
  const filter = invocation.without("state").without("all");
  if (!Object.keys(SELECT_ARGS).some((flag) => filter.isGiven(flag))) return;
  if (invocation.isGiven("state")) {
    for await (const page of selectedJobs(client, { invocation: filter, world }, { states: [] })) {
      if (page.length > 0) return;
    }
  }
  await checkStepName(client, invocation);
  throw nlFailure("not_found", "no jobs match", "to list all jobs: nl ps --all");
}

/** `nl rerun` prints the id of a flow if it repeats a schedule's run that has several steps. */
async function isFlowId(client: Waiter, id: string): Promise<boolean> {
  if (!isJobId(id) || (await client.getJob(id)).ok) return false;
  const found = await client.getFlow(id);
  return found.ok && found.value.flow?.id === id;
}

/** An array has completed if all of its elements that no rerun has replaced have. */
async function withoutReplaced(client: Waiter, ended: Job, { amended }: Waiting): Promise<Job> {
  const { job, replaced } = amended?.get(ended.id) ?? {};
  if (!job || typeof replaced !== "object") return ended;
  const state = await remainingState(client, { ...ended, spec: job.spec }, replaced);
  return state === ended.state ? ended : { ...ended, state, reason: "", detail: "" };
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
  const { invocation, world, limit } = waiting;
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
  let [over, failed] = [0, 0];
  while (over < ids.length) {
    const next = await limit.within(ends.next());
    progress.clear();
    if (next === null || next.done === true) return null;
    const ended = orFail(next.value);
    const jobs = await Promise.all(ended.map((job) => withoutReplaced(client, job, waiting)));
    const [first] = jobs;
    if (invocation.isSet("any") && first !== undefined) {
      record([first], waiting);
      return reportEnd(first, { client, world });
    }
    record(jobs, waiting);
    if (failed < NAMED_MAX) await nameFailedRuns(client, jobs, waiting);
    await addNotes(jobs);
    failed += jobs.filter((job) => jobExitCode(job) !== 0).length;
    over += jobs.length;
    const counts =
      `${formatCount(over)} of ${formatCount(ids.length)} finished, ${formatCount(failed)} ` +
      "failed or cancelled";
    progress.show(over / ids.length, counts);
  }
  progress.clear();
  return failed === 0 || (await isFlowCompleted(client, ids, waiting)) ? 0 : EXIT_PARTLY_FAILED;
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
async function isFlowCompleted(
  client: Waiter,
  [newest = ""]: readonly string[],
  { invocation }: Waiting,
): Promise<boolean> {
  if (!invocation.isGiven("flow")) return false;
  // Found through a job, because a newer flow may have taken the name meanwhile.
  const job = await client.getJob(newest);
  const { flow, standing } = (job.ok && job.value.job) || {};
  const found = job.ok ? await client.getFlow(flow || (standing?.flowId ?? "")) : job;
  return found.ok && found.value.flow?.state === "completed";
}

/** Whether to print one line per job. For a single known job the exit code is enough by default. */
function isRecorded({ invocation }: Waiting): boolean {
  const isRequested = ["output", "quiet", "any"].some((flag) => invocation.isGiven(flag));
  return isRequested || !isOneWord(invocation);
}

function record(jobs: readonly Job[], waiting: Waiting): void {
  if (!isRecorded(waiting)) return;
  const format = outputFormat(waiting.invocation);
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
