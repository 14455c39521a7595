import type { ArgsDef } from "citty";
import type { Client, FlowInfo, GetRunResponse, Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { isJobId } from "../../engine/model/ids.ts";
import { OTHER_RUN_TEXT } from "../../engine/model/notes/run-changes.ts";
import { newerFilesText } from "../../engine/model/notes/run-remarks.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";
import { valueFlag } from "../cli/command.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";

/** A run of a schedule. Unless `hasFlow`, `flow.id` is that of its job, or empty while it waits. */
export type NamedRun = Omit<GetRunResponse, "flow"> & { readonly flow: FlowInfo };

type Finder = Pick<Client, "getFlow" | "getRun" | "getSchedule">;

export const DATE_ARGS = {
  date: valueFlag("DATE", "Use the named schedule's run: a date or time, last or last-success"),
} as const satisfies ArgsDef;

export async function fetchRun(
  client: Pick<Client, "getRun">,
  name: string,
  date: string,
): Promise<NamedRun> {
  const run = orFail(await client.getRun(name, date));
  if (run.flow === undefined) throw nlFailure("not_found", `schedule ${name} has no such run`);
  return { ...run, flow: run.flow };
}

/** The run that `--date` selects. Null without the flag. */
export function datedRun(
  client: Finder,
  name: string | null | undefined,
  { invocation, world }: Pick<CommandContext, "invocation" | "world">,
): Promise<NamedRun> | null {
  const date = invocation.text("date");
  if (date === null) return null;
  if (date.trim() === "") throw new UsageError("--date is empty", "--date 2026-12-01");
  if (!name) throw new UsageError("--date needs the name of a schedule", "nl schedule ls");
  return fetchRun(client, name, date).then((run) => {
    if (run.mayBeAmbiguous) world.err(`nl: using ${runName(run.flow)}; ${OTHER_RUN_TEXT}\n`);
    if (run.newerFilesDate) world.err(`note: ${newerFilesText(run.newerFilesDate)}\n`);
    return run;
  });
}

/** For a word that names a flow: with `--date` the schedule's run, and otherwise null and a note. */
export async function runOfFlowWord(
  client: Finder,
  word: string,
  context: CommandContext,
): Promise<NamedRun | null> {
  return (
    datedRun(client, word, context) ?? noteLastRun(client, word, context.world).then(() => null)
  );
}

/** Rejects a run that has no jobs yet. */
export function requireJobs(run: NamedRun): NamedRun {
  if (run.steps.length > 0 || run.waiting === undefined) return run;
  const message = `${runName(run.flow)} is waiting for ${run.waiting.detail}`;
  throw nlFailure("wrong_state", cleanLine(message), run.waiting.remedy);
}

/** The job of a run that has no flow. */
export function onlyJob(run: NamedRun): Job {
  const [step, other] = requireJobs(run).steps;
  if (step?.job !== undefined && other === undefined) return step.job;
  const hint = `for its jobs: nl schedule history ${run.flow.schedule} -o wide`;
  throw nlFailure("expired", `the flow of ${runName(run.flow)} has expired`, hint);
}

/** `the run of sales for 2026-12-24 02:00` */
export const runName = ({ schedule, scheduledAt, timezone }: FlowInfo): string =>
  `the run of ${schedule} for ${runDate(scheduledAt, timezone)}`;

const UNSUCCESSFUL: Readonly<Record<string, string>> = {
  running: "is still running",
  failed: "failed",
  cancelled: "was cancelled",
};

export function noteOutcome(flow: FlowInfo | undefined, world: World): void {
  const outcome = flow?.schedule && UNSUCCESSFUL[flow.state];
  if (flow && outcome) world.err(`nl: ${runName(flow)} ${outcome}\n`);
}

/**
 * A name selects the flow that was submitted last. That is not the schedule's last run after a
 * backfill or a repair of an earlier day, or if the last run has no flow or is empty. Returns the flow.
 */
export async function noteLastRun(
  client: Finder,
  word: string | null,
  world: World,
): Promise<FlowInfo | undefined> {
  if (!word || isJobId(word)) return undefined;
  const [found, last] = await Promise.all([client.getFlow(word), client.getRun(word, "")]);
  if (!found.ok && found.error.code === "not_found" && (await client.getSchedule(word)).ok) {
    throw new NlFailure({ ...found.error, hint: `for a run of schedule ${word}, add --date last` });
  }
  const { flow } = orFail(found);
  if (flow?.name !== word || !last.ok || last.value.flow?.principal !== flow.principal) return flow;
  const { flow: latest, lastAt, hasFlow } = last.value;
  if (flow.schedule === word && flow.scheduledAt === lastAt) return flow;
  const using =
    flow.scheduledAt === undefined ? "" : ` for ${runDate(flow.scheduledAt, flow.timezone)}`;
  const id = latest.scheduledAt === lastAt ? ` (${latest.id})` : "";
  const other =
    !hasFlow && latest.scheduledAt === lastAt
      ? `schedule ${word} has a newer run without a flow: job ${latest.id} (${latest.state})`
      : `the last scheduled run of ${word} is for ${runDate(lastAt, latest.timezone)}${id}`;
  world.err(`nl: using flow ${flow.id}${using}; ${other}; to select it, add --date last\n`);
  return flow;
}
