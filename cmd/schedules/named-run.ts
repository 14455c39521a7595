import type { Client, FlowInfo, GetRunResponse, Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { runDate } from "../../engine/ui/view/runs/run-text.ts";
import { valueFlag } from "../cli/args.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";

/** A flow, or the run of a schedule. Unless `hasFlow`, `flow.id` is its job, or empty while it waits. */
export type NamedRun = Omit<GetRunResponse, "flow"> & {
  readonly flow: FlowInfo;
  readonly isByName: boolean;
};

export const DATE_ARGS = {
  date: valueFlag("DATE", "Use the named schedule's run: a date or time, last or last-success"),
};

export async function fetchRun(
  client: Pick<Client, "getRun">,
  name: string,
  date: string,
): Promise<NamedRun> {
  const run = orFail(await client.getRun(name, date));
  if (run.flow === undefined) throw nlFailure("not_found", `schedule ${name} has no such run`);
  return { ...run, flow: run.flow, isByName: true };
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

/** `the run of sales for 2026-12-24 02:00`, or `flow ID` */
export const runName = ({ id, schedule, scheduledAt, timezone }: FlowInfo): string =>
  schedule && scheduledAt
    ? `the run of ${schedule} for ${runDate(scheduledAt, timezone)}`
    : `flow ${id}`;

const UNSUCCESSFUL: Readonly<Record<string, string>> = {
  running: "is still running",
  failed: "failed",
  cancelled: "was cancelled",
};

export function outcomeSentence(flow: FlowInfo): string {
  const step = flow.state === "failed" && flow.failedStep ? ` at step ${flow.failedStep}` : "";
  return cleanLine(`${runName(flow)} ${UNSUCCESSFUL[flow.state] ?? `is ${flow.state}`}${step}`);
}

export function noteOutcome(flow: FlowInfo | undefined, world: World): void {
  const outcome = flow?.schedule && UNSUCCESSFUL[flow.state];
  if (flow && outcome) world.err(`nl: ${runName(flow)} ${outcome}\n`);
}
