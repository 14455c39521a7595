import type { Client } from "../../../engine/client/client.ts";
import { cleanLine } from "../../../engine/lib/clean-text.ts";
import { patternTest } from "../../../engine/lib/text-pattern.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { runDate } from "../../../engine/ui/view/runs/run-text.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { CommandContext } from "../../cli/world.ts";
import {
  datedRun,
  fetchRun,
  type NamedRun,
  noteLastRun,
  onlyJob,
  requireJobs,
  runName,
} from "../../schedules/named-run.ts";
import { resolveLatestRun } from "../submit/resolve-job-id.ts";
import { SELECT_ARGS, type Selected, selectionOf } from "./selection.ts";

type Finder = Pick<Client, "listJobs" | "getFlow" | "getJob" | "getRun" | "getSchedule">;

/** The command line with a schedule's run replaced by its flow, or else the run's selected job. */
export type RunSelection = { readonly invocation: Invocation; readonly jobs?: readonly Selected[] };

/** For a command that selects jobs and takes `--date`. Null if it names no schedule's run. */
export async function selectDatedRun(
  client: Finder,
  context: CommandContext,
): Promise<RunSelection | null> {
  const { invocation, world } = context;
  const flow = invocation.text("flow");
  const [name, other] = [...(flow === null ? [] : [flow]), ...invocation.positionals];
  if (other !== undefined && invocation.isGiven("date")) {
    throw new UsageError("--date applies to one schedule", "select a step with --name");
  }
  const run = await datedRun(client, name, context);
  if (run !== null) return selectionIn(run, context);
  await noteLastRun(client, flow, world);
  return null;
}

/** The last run of the schedule that the only argument names, unless that word names one job. */
export async function selectLastRun(
  client: Finder,
  context: CommandContext,
): Promise<RunSelection | null> {
  const { invocation, world } = context;
  const [word, other] = invocation.positionals;
  if (!word || other !== undefined || isJobId(word) || invocation.isGiven("flow")) return null;
  if (!(await client.getRun(word, "")).ok) return null;
  const hasFilter = Object.keys(SELECT_ARGS).some((flag) => invocation.isGiven(flag));
  if (!hasFilter && (await namesOneJob(client, word))) return null;
  const run = await fetchRun(client, word, "");
  const { scheduledAt, timezone } = run.flow;
  const later =
    run.lastAt === scheduledAt ? "" : `; that for ${runDate(run.lastAt, timezone)} has no jobs`;
  world.err(`nl: using ${runName(run.flow)}${later}\n`);
  return selectionIn(run, context);
}

async function namesOneJob(client: Finder, word: string): Promise<boolean> {
  try {
    const { id, isByName } = await resolveLatestRun(client, word);
    return isByName || id !== word;
  } catch (failure) {
    const code = failure instanceof NlFailure ? failure.error.code : "";
    if (code === "ambiguous_id" || code === "not_found") return false;
    throw failure;
  }
}

function selectionIn(run: NamedRun, { invocation: given, world }: CommandContext): RunSelection {
  const invocation = given.withPositionals([]).without("flow");
  if (requireJobs(run).hasFlow)
    return { invocation: invocation.with(new Map([["flow", run.flow.id]])) };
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
  return { invocation, jobs: isSelected ? [{ id, job: null, isByName: true }] : [] };
}
