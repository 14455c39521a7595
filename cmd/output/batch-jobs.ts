import type { Client, Job } from "../../engine/client/client.ts";
import { err, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { callEach } from "../jobs/select/call-each.ts";
import {
  elementIndexes,
  inSubmissionOrder,
  isArray,
  isCurrent,
} from "../jobs/select/current-jobs.ts";
import { jobsOf, selectJobs } from "../jobs/select/select-jobs.ts";
import { type Selected, type SelectionArgs, selectionOf } from "../jobs/select/selection.ts";
import { unknownFilterWarnings } from "../jobs/select/unknown-filters.ts";
import { outputFormat } from "../print/print.ts";
import { noteOutcome } from "../schedules/named-run.ts";
import { deletedStepNotes } from "./deleted-notes.ts";
import { expandArrays, expandGroups } from "./expand-arrays.ts";
import { rejectIncompleteBatch } from "./reject-incomplete.ts";
import { withJobId } from "./with-job-id.ts";

/** The jobs and array elements from which `nl cp` or `nl result` collects, oldest first. */
export type Batch = {
  readonly jobs: readonly Job[];
  /** With those that `--state` omits, which decide whether a name is unique. */
  readonly unfiltered: readonly Job[];
  /** Some of its elements or steps are not stored, which has been reported. */
  readonly hasGaps: boolean;
};

type Collecting<T> = CommandContext<SelectionArgs> & {
  readonly read: (job: Job) => Promise<Result<T, NlError>>;
  /** The text for standard output. */
  readonly line: (value: T) => string;
};

const READS_MAX = 8;

/** Reads the filter flags. `fits` leaves out the jobs that have nothing to collect. */
export async function selectBatch(
  client: Client,
  context: CommandContext<SelectionArgs>,
  fits: (spec: NonNullable<Job["spec"]>) => boolean,
): Promise<Batch> {
  const { args, world } = context;
  // In all states, because `--state` selects among the elements of an array.
  const selects = { states: [], withStanding: true, latestRuns: false };
  const selections = await selectJobs(client, context, {
    states: [],
    selects,
    marksReplaced: true,
  });
  const listed = { jobs: await jobsOf(selections), run: selections[0]?.run ?? null };
  const { states = [], name } = selectionOf(args, world, []);
  noteOutcome(listed.run?.flow, world);
  const gaps = [...deletedStepNotes(listed.run, name)];
  const notes: (string | null)[] = [];
  const expand = async (one: Selected): Promise<readonly Selected[]> => {
    const job = one.job ?? one.known ?? orFail(await client.getJob(one.id)).job;
    if (job?.spec === undefined || !fits(job.spec) || job.reason === "skipped") return [];
    notes.push(outOfDateNote(job));
    const runs = await expandArrays(client, { ...one, job }, { latestRuns: one.isByName });
    const found = runs.filter(isCurrent);
    gaps.push(...absentElements({ ...one, job }, found, states.length > 0));
    return found.map((run) => ({ ...run, job: run.job && { ...run.job, standing: job.standing } }));
  };
  const all = await expandGroups(inSubmissionOrder(listed.jobs), expand);
  const unfiltered = all.flatMap(({ job }) => job ?? []);
  const jobs = unfiltered.filter(({ state }) => states.length === 0 || states.includes(state));
  rejectIncompleteBatch(jobs, listed.run, context.args);
  printRepairNotes([...notes, ...gaps], world);
  if (listed.jobs.length === 0 || (all.length > 0 && jobs.length === 0)) {
    world.err(await unknownFilterWarnings(client, context.args));
    throw nlFailure("not_found", "no jobs match", "to list all jobs: nl ps --all");
  }
  return { jobs, unfiltered, hasGaps: gaps.length > 0 };
}

/** The elements of one array. */
export async function arrayBatch(
  client: Client,
  { world }: CommandContext,
  one: Selected,
): Promise<Batch> {
  const found = await expandArrays(client, one, { latestRuns: one.isByName });
  const gaps = one.job ? absentElements({ ...one, job: one.job }, found, false) : [];
  printRepairNotes(gaps, world);
  const jobs = found.flatMap(({ job }) => job ?? []);
  return { jobs, unfiltered: jobs, hasGaps: gaps.length > 0 };
}

/** Reads from each job, prints what it gets in order, and returns the exit code. */
export async function collect<T>(batch: Batch, collecting: Collecting<T>): Promise<number> {
  const { args, world, read, line } = collecting;
  const jobs = new Map(batch.jobs.map((job) => [job.id, job]));
  const call = async (id: string): Promise<Result<T, NlError>> => {
    const job = jobs.get(id) as Job;
    if (job.finishedAt === 0) {
      return failWith("wrong_state", `job ${id} has not finished`, "wait for it first: nl wait");
    }
    if (isArray(job)) return failWith("wrong_state", `array ${id} never ran`, `nl inspect ${id}`);
    const result = await read(job).catch(asResult);
    return result.ok ? result : err(withJobId(result.error, id));
  };
  const format = outputFormat(args);
  const waves = [[...jobs.keys()].map((id) => ({ id }))];
  const code = await callEach({ waves, call, line, inFlightMax: READS_MAX, format, world });
  return code === 0 && batch.hasGaps ? EXIT_PARTLY_FAILED : code;
}

function asResult(cause: unknown): Result<never, NlError> {
  if (cause instanceof NlFailure) return err(cause.error);
  throw cause;
}

/** An element that was never created has no state, so `--state` does not select it. */
function absentElements(
  { job, replaced }: Selected & { readonly job: Job },
  found: readonly Selected[],
  hasStates: boolean,
): readonly string[] {
  if (job.elements === undefined) return [];
  const stored = new Set(found.map((one) => one.job?.arrayIndex));
  const { length } = elementIndexes(job)
    .slice(0, hasStates ? job.elements.created : undefined)
    .filter(
      (index) => !stored.has(index) && !(typeof replaced === "object" && replaced.has(index)),
    );
  const cause = job.finishedAt === 0 ? "have not started" : "never ran or have been deleted";
  return length === 0 ? [] : [`${counted(length, "element")} of ${job.id} ${cause}`];
}
