import type { Client } from "../../engine/client/client.ts";
import { hasOtherDefinition, otherRunHint } from "../../engine/model/notes/run-changes.ts";
import { listFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { newId } from "../jobs/new-id.ts";
import { printId } from "../jobs/submit/run-job.ts";
import { outputFormat, printRows } from "../print/print.ts";
import { type NamedRun, onlyJob, runName } from "../schedules/named-run.ts";
import { definitionFlags } from "./definition-flags.ts";
import type { FlowRerunArgs } from "./flow-rerun.ts";
import {
  noteChangedSteps,
  noteKeptSteps,
  noteOlderFiles,
  noteOlderItems,
  PLAN_PRINTING,
} from "./plan-lines.ts";
import {
  ownerNotes,
  parameterNotes,
  printRepairNotes,
  remainderNotes,
  runChangeNotes,
} from "./repair-notes.ts";
import type { StartedFlow } from "./started-flow.ts";
import { stepFlag } from "./step-flag.ts";

/** What `nl flow rerun` and `nl rerun` have in common. */

export const RERUN_STEP_ARGS = {
  "from-step": listFlag(
    "STEP",
    "Rerun this step, the steps after it and finally steps; may be repeated",
  ),
  only: valueFlag("STEP", "Rerun only this step"),
  "dry-run": switchFlag("Show what would run, and start nothing"),
} as const;

type RerunFlowArgs = Omit<FlowRerunArgs, "file">;

type Rerun = Pick<Parameters<Client["rerunFlow"]>[0], "flow" | "jobs" | "description"> & {
  readonly onlyFailed?: boolean;
};

/** Reruns a flow as the flags say, and prints its id and notes. Null after a dry run. */
export async function submitRerun(
  client: Client,
  rerun: Rerun,
  context: CommandContext<RerunFlowArgs>,
): Promise<StartedFlow | null> {
  const { args, world } = context;
  const request = {
    newFlowId: newId(),
    onlyFailed: args.failed === true,
    fromSteps: stepFlag("from-step", args["from-step"]),
    onlyStep: stepFlag("only", args.only)[0],
    ...definitionFlags(args),
    dryRun: args["dry-run"] === true,
    ...rerun,
  };
  const { newFlowId: flowId, onlyStep, dryRun, current, jobs } = request;
  const { plan } = orFail(await client.rerunFlow(request));
  const format = outputFormat(args);
  if (dryRun) printRows(plan?.steps ?? [], PLAN_PRINTING, context);
  else printId(flowId, format, world);
  const isEarlier = !jobs && !current;
  printRepairNotes(runChangeNotes(plan?.remainder?.runChanges, isEarlier), world);
  printRepairNotes(parameterNotes(plan?.remainder?.parameters), world);
  printRepairNotes(ownerNotes(plan?.remainder), world);
  if (dryRun) return null;
  if (isEarlier && !request.original) await noteEarlierUpload(client, flowId, world);
  printRepairNotes(remainderNotes(flowId, plan?.remainder), world);
  if (plan !== undefined && !isEarlier) {
    noteChangedSteps(plan, world);
    noteKeptSteps(plan, world);
  }
  if (plan !== undefined) {
    noteOlderFiles(plan, world);
    noteOlderItems(plan, world);
  }
  return { flowId, onlyStep };
}

/** A script that was corrected since is not in it. The rerun has started, so an error is ignored. */
async function noteEarlierUpload(client: Client, flowId: string, world: World): Promise<void> {
  const found = await client.getFlow(flowId);
  if (!found.ok) return;
  const { flow, steps } = found.value;
  if (!steps.some(({ job }) => job?.flow === flowId && job.spec?.upload)) return;
  const way = flow?.schedule ? "apply its schedule and add --current" : "use nl flow rerun -f FILE";
  world.err(`nl: a rerun uses the earlier upload; to send your files as they are now, ${way}\n`);
}

/** The job to rerun for a run that has no flow. */
export function jobToRerun(run: NamedRun, onlyFailed: boolean): string {
  const job = onlyJob(run);
  const { schedule, state, runChanges } = run.flow;
  const rejection = (hint: string) =>
    nlFailure("wrong_state", `${runName(run.flow)} is ${state}`, hint);
  if (state === "running") throw rejection(`nl wait ${schedule} --date ${run.date}`);
  if (onlyFailed && state === "completed") {
    const toChange =
      "; to repeat this one with the changed schedule, replace --failed with --current";
    throw rejection(otherRunHint(schedule) + (hasOtherDefinition(runChanges) ? toChange : ""));
  }
  return onlyFailed ? job.id : run.wholeJobId;
}
