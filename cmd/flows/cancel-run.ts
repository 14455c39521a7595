import type { Client, FlowStep } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { isUnfinishedStep, stepsToCancel } from "../../engine/model/jobs/steps-to-cancel.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { type NamedRun, runName } from "../schedules/named-run.ts";

type Cancelling = {
  readonly world: World;
  /** The text for standard output. */
  readonly line: (
    cancelled: { readonly jobId: string; readonly state: string },
    step: FlowStep,
  ) => string;
};

/** Cancels a waiting run, or the unfinished steps except `finally`. False if it had finished. */
export async function cancelRun(
  client: Client,
  { flow, steps, waiting }: NamedRun,
  { world, line }: Cancelling,
): Promise<boolean> {
  if (waiting !== undefined) {
    orFail(await client.cancelWaitingRun(flow.schedule, waiting.instant));
    world.err(`cancelled ${runName(flow)}, which was waiting\n`);
  }
  for (const step of stepsToCancel(steps)) {
    const cancelled = await client.cancelJob(step.job?.id ?? "");
    if (cancelled.ok) world.out(line(cancelled.value, step));
    else if (cancelled.error.code !== "already_over") orFail(cancelled);
  }
  const live = steps.filter(isUnfinishedStep);
  const kept = live.filter(({ isFinally }) => isFinally).map(({ name }) => cleanLine(name));
  if (kept.length > 0) world.err(`finally steps still run: ${kept.join(", ")}\n`);
  return waiting !== undefined || live.length > 0;
}
