import type { Client, Job } from "../../engine/client/client.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { type Args, flagNames, switchFlag } from "../cli/args.ts";
import type { CommandContext } from "../cli/world.ts";
import { changeJobs, selectingCommand } from "./select/change-jobs.ts";
import { FINISHED_STATES } from "./select/job-states.ts";
import {
  hasFilter,
  isSelection,
  SELECT_ARGS,
  type Selected,
  type SelectionArgs,
} from "./select/selection.ts";

const NAMED_JOBS_MAX = 5;

const FLAGS = { "dry-run": switchFlag("List the selected jobs, without removing them") };

type RmArgs = Args<typeof FLAGS> & SelectionArgs;

const RM = {
  name: "rm",
  summary: "Remove finished jobs and their output before they expire",
  operation: "Jobs.RemoveJob",
  examples: ["nl rm 01j9xk5a", "nl rm --state failed", "nl ps -q --state failed | nl rm -"],
  args: FLAGS,
  states: FINISHED_STATES,
  isFinal: true,
  confirmsRuns: true,
  selects: () => ({ withStanding: true, latestRuns: false, withReruns: true }),
  record: ({ jobId: id }: { readonly jobId: string }) => ({ id }),
  word: () => "removed",
} as const;

export const rm = selectingCommand(RM, (client, context) => {
  const call = (_: Client, id: string) => client.removeJob(id);
  const narrow = (selected: readonly Selected[]) =>
    withoutCurrentOutput(withoutKeptRuns(selected, context), context);
  const isFiltered = isSelection(context.args) || hasFilter(context.args);
  const change = isFiltered ? { narrow } : { note: currentOutputNote };
  const action = context.args["dry-run"] ? DRY_RUN : { call };
  return changeJobs(client, context, { ...RM, ...action, ...change });
});

const DRY_RUN = { call: findFinished, isFinal: false, word: () => "would be removed" } as const;

async function findFinished(
  client: Client,
  id: string,
): Promise<Result<{ readonly jobId: string }, NlError>> {
  const found = await client.getJob(id);
  if (!found.ok) return found;
  const { id: jobId = id, state } = found.value.job ?? {};
  return FINISHED_STATES.some((finished) => finished === state)
    ? ok({ jobId })
    : failWith(
        "wrong_state",
        `job ${jobId} has not finished`,
        `cancel it first: nl cancel ${jobId}`,
      );
}

/** A filter such as an age matches the runs that a schedule keeps without its user meaning them. */
function withoutKeptRuns(
  selected: readonly Selected[],
  { args, world }: CommandContext<RmArgs>,
): readonly Selected[] {
  const schedules = selected.flatMap(({ job }) => job?.standing?.keptBy ?? []);
  if (schedules.length === 0) return selected;
  const names = [...new Set(schedules)].sort().join(", ");
  const kept = `${counted(schedules.length, "job")} that schedules keep: ${names}`;
  if (isExplicit(args)) {
    world.err(`warning: the selection includes ${kept}\n`);
    return selected;
  }
  world.err(
    `nl: skipped ${kept}\n` +
      "hint: to remove them too, give their ids, add --name with a job's name, or add --flow for one run\n",
  );
  return selected.filter(({ job }) => job?.standing?.keptBy === undefined);
}

/** Whether the selection names its jobs, or is `--all` alone. */
function isExplicit(args: RmArgs): boolean {
  const filters = flagNames(SELECT_ARGS).filter((flag) => args[flag] !== undefined);
  const isName = (text = ""): boolean => /^[^*]+$/.test(text);
  return filters.every((flag) => flag === "all") || [args.name, args.flow, args.array].some(isName);
}

/** A selection removes a run as a whole, or leaves the output that the rest of the run relies on. */
function withoutCurrentOutput(
  selected: readonly Selected[],
  { world }: CommandContext,
): readonly Selected[] {
  const current = selected.flatMap(({ job }) =>
    job?.standing?.isCurrent && !job.array ? job : [],
  );
  const byRun = Map.groupBy(current, ({ standing }) => standing?.runId);
  const isKept = ({ job }: Selected): boolean =>
    job !== null &&
    holdsSharedOutput(job) &&
    (byRun.get(job.standing?.runId)?.length ?? 0) < (job.standing?.currentJobs ?? 0);
  const kept = selected.filter(isKept).map(({ id }) => id);
  if (kept.length > 0) {
    const ids =
      kept.slice(0, NAMED_JOBS_MAX).join(" ") + (kept.length > NAMED_JOBS_MAX ? " …" : "");
    world.err(
      `nl: skipped ${counted(kept.length, "job")} with current output of a run that stays: ${ids}\n` +
        "hint: select the whole run, as with --flow FLOW, or remove a job by its id\n",
    );
  }
  return selected.filter((one) => !isKept(one));
}

function currentOutputNote(job: Job): string | null {
  if (!holdsSharedOutput(job)) return null;
  const { flowId = "", step = "" } = job.standing ?? {};
  const holds = `job ${job.id} holds current output of`;
  return flowId === ""
    ? `${holds} its array, which is then missing or comes from an earlier run`
    : `${holds} step ${step} of flow ${flowId}, which is then missing`;
}

/** Whether the job has output that counts in a run with other jobs. */
const holdsSharedOutput = ({ standing, array, state }: Job): boolean =>
  standing?.holdsOutput === true && standing.currentJobs > 1 && (!array || state === "completed");
