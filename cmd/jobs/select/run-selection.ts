import type { Client, FlowInfo } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { patternTest } from "../../../engine/lib/text/text-pattern.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { runDate } from "../../../engine/ui/view/runs/run-text.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext, World } from "../../cli/world.ts";
import {
  datedRun,
  fetchRun,
  type NamedRun,
  noteOutcome,
  onlyJob,
  requireJobs,
  runName,
} from "../../schedules/named-run.ts";
import { resolveJobId, resolveLatestRun } from "../submit/resolve-job-id.ts";
import { collectJobs } from "./job-pages.ts";
import { resolveSelection } from "./resolve-selection.ts";
import { SELECT_ARGS, type Selected, selectionOf } from "./selection.ts";

export type RunFinder = Pick<
  Client,
  "listJobs" | "listNodes" | "getFlow" | "getJob" | "getRun" | "getSchedule"
>;

/** The command line with a schedule's run replaced by its flow, or else the run's selected job. */
export type RunSelection = {
  readonly run: NamedRun;
  readonly invocation: Invocation;
  readonly jobs?: readonly Selected[];
};

/** For a command that selects jobs and takes `--date`. Null if it names no schedule's run. */
export async function selectRun(
  client: RunFinder,
  context: CommandContext,
): Promise<RunSelection | null> {
  const { invocation } = context;
  const flow = invocation.text("flow");
  const [name, other] = [...(flow === null ? [] : [flow]), ...invocation.positionals];
  if (other !== undefined && invocation.isGiven("date")) {
    throw new UsageError("--date applies to one schedule", "select a step with --name");
  }
  const isOnlyWord = flow === null && other === undefined;
  const onOneJob = (last: FlowInfo): void => noteOutcome(last, context.world);
  const run = await (isOnlyWord
    ? runOfWord(client, name, { ...context, onOneJob })
    : datedRun(client, name, context));
  noteOutcome(run?.flow, context.world);
  return run && selectionIn(run, context);
}

/** The latest job of each selected step. `states` is the default of `--state`. */
export async function jobsOfRun(
  client: RunFinder,
  { invocation, jobs }: RunSelection,
  {
    world,
    states = [],
    withElements = false,
  }: {
    readonly world: World;
    readonly states?: readonly string[];
    readonly withElements?: boolean;
  },
): Promise<readonly Selected[]> {
  if (jobs !== undefined) return jobs;
  const given = { ...selectionOf(invocation, world, states), latestRuns: true, withElements };
  const found = await collectJobs(client, await resolveSelection(client, given, world));
  return found.map((job) => ({ id: job.id, job }));
}

/** Whether flags select among the jobs of a run. */
export const hasFilter = (invocation: Invocation): boolean =>
  Object.keys(SELECT_ARGS).some((flag) => flag !== "flow" && invocation.isGiven(flag));

/**
 * The run of the schedule that a word names: that of `--date`, or else its last one with a note.
 * Without `--date`, null if the word is no schedule or names one job. If that job is in the last
 * run, `onOneJob` receives the run.
 */
export async function runOfWord(
  client: RunFinder,
  word: string | undefined,
  context: CommandContext & { readonly onOneJob?: (last: FlowInfo) => void },
): Promise<NamedRun | null> {
  const { invocation, world } = context;
  if (invocation.isGiven("date")) return datedRun(client, word, context);
  // Finding a run needs a quorum.
  if (!word || word === "-" || isJobId(word) || invocation.isSet("stale")) return null;
  const last = await client.getRun(word, "");
  if (!last.ok) return null;
  const isFiltered = invocation.positionals.length > 0 && hasFilter(invocation);
  const { flow, steps } = last.value;
  const jobId = isFiltered ? null : await oneJobNamed(client, word, flow?.id);
  if (flow && steps.some(({ job }) => job?.id === jobId)) context.onOneJob?.(flow);
  if (jobId !== null) return null;
  const run = await fetchRun(client, word, "");
  const { scheduledAt, timezone } = run.flow;
  const later =
    run.lastAt === scheduledAt
      ? ""
      : `; that for ${runDate(run.lastAt, timezone)} has no jobs, or had nothing to do`;
  world.err(`nl: using ${runName(run.flow)}${later}\n`);
  return run;
}

/** The only job of the last run stands for that run once its reruns share its name. */
async function oneJobNamed(
  client: RunFinder,
  word: string,
  lastId: string | undefined,
): Promise<string | null> {
  try {
    const { id, isByName } = await resolveLatestRun(client, word);
    if (id === lastId) await resolveJobId(client, word);
    return isByName || id !== word ? id : null;
  } catch (failure) {
    const code = failure instanceof NlFailure ? failure.error.code : "";
    if (code === "ambiguous_id" || code === "not_found") return null;
    throw failure;
  }
}

function selectionIn(run: NamedRun, { invocation: given, world }: CommandContext): RunSelection {
  const invocation = given.withPositionals([]).without("flow");
  if (requireJobs(run).hasFlow)
    return { run, invocation: invocation.with(new Map([["flow", run.flow.id]])) };
  const { id, state, spec } = onlyJob(run);
  const flag = Object.keys(SELECT_ARGS).find(
    (one) => invocation.isGiven(one) && !["all", "state", "name"].includes(one),
  );
  if (flag !== undefined) {
    throw new UsageError(cleanLine(`--${flag} does not apply: ${runName(run.flow)} is one job`));
  }
  const { name = "", states = [] } = selectionOf(invocation, world, [state]);
  const isNamed = name === "" || patternTest(name)(spec?.name ?? "");
  // The states select among the elements of an array.
  const isSelected = isNamed && (spec?.array !== undefined || states.includes(state));
  return { run, invocation, jobs: isSelected ? [{ id, job: null, isByName: true }] : [] };
}
