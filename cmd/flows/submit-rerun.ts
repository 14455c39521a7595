import type { Client } from "../../engine/client/client.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { withVersions } from "../../engine/model/notes/run-changes.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { printId } from "../jobs/submit/run-job.ts";
import { outputFormat, printRows } from "../print/print.ts";
import { type NamedRun, onlyJob, runName } from "../schedules/named-run.ts";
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
import { awaitStarted } from "./started-flow.ts";

/** What `nl flow rerun` and `nl rerun` have in common. */

/** Reruns a flow, prints its id and notes, and obeys `--wait`. */
export async function submitRerun(
  client: Client,
  request: Parameters<Client["rerunFlow"]>[0] & { readonly newFlowId: JobId },
  context: CommandContext,
): Promise<number> {
  const { invocation, world } = context;
  const { newFlowId: flowId, onlyStep, dryRun, current, jobs } = request;
  const { plan } = orFail(await client.rerunFlow(request));
  const format = outputFormat(invocation);
  if (dryRun) printRows(plan?.steps ?? [], PLAN_PRINTING, context);
  else printId(flowId, format, world);
  const isEarlier = !jobs && !current;
  printRepairNotes(runChangeNotes(plan?.remainder?.runChanges, isEarlier), world);
  printRepairNotes(parameterNotes(plan?.remainder?.parameters), world);
  printRepairNotes(ownerNotes(plan?.remainder), world);
  if (dryRun) return 0;
  printRepairNotes(remainderNotes(flowId, plan?.remainder), world);
  if (plan !== undefined && !isEarlier) {
    noteChangedSteps(plan, world);
    noteKeptSteps(plan, world);
  }
  if (plan !== undefined) {
    noteOlderFiles(plan, world);
    noteOlderItems(plan, world);
  }
  return awaitStarted(client, { flowId, onlyStep }, context);
}

/** The job to rerun for a run that has no flow. */
export function jobToRerun(run: NamedRun, onlyFailed: boolean): string {
  const job = onlyJob(run);
  const { schedule, state } = run.flow;
  if (state === "running" || (onlyFailed && state === "completed")) {
    const hint =
      state === "running"
        ? `nl flow wait ${schedule} --date ${run.date}`
        : withVersions("omit --failed", run.flow.runChanges);
    throw nlFailure("wrong_state", `${runName(run.flow)} is ${state}`, hint);
  }
  return onlyFailed ? job.id : run.wholeJobId;
}
