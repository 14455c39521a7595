import type { Client, FlowInfo, FlowStep, Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { exitText } from "../../engine/model/notes/job-notes.ts";
import { createWaitLimit, type WaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { endSentence } from "../jobs/job-exit-code.ts";
import { NotePrinter } from "../jobs/notes/note-printer.ts";
import { LIVE_STATES } from "../jobs/select/job-states.ts";
import { displayLine } from "../print/display-line.ts";
import { printRemarks } from "../schedules/print-remarks.ts";
import { printFailures } from "../schedules/run-failures.ts";
import { emptyStepErrors } from "./empty-step-errors.ts";
import { flowLine } from "./flow-lines.ts";
import { outOfDateFlowNote, printRepairNotes } from "./repair-notes.ts";
import { reportStalledSteps } from "./report-stalled-steps.ts";

/** With `follow`, the output of the steps has been printed already. */
type Waiting = { readonly world: World; readonly limit: WaitLimit; readonly follow?: boolean };

const EXIT_OF: Readonly<Record<string, number>> = { completed: 0, cancelled: 143 };

export const flowExitCode = (flow: Pick<FlowInfo, "state"> | null): number =>
  EXIT_OF[flow?.state ?? ""] ?? 1;

/** Waits without a time limit, and returns the exit code. */
export async function waitForFlow(
  client: Client,
  id: string,
  { world, follow = false }: Omit<Waiting, "limit">,
): Promise<number> {
  const limit = createWaitLimit(world.interrupted);
  return flowExitCode(await finishedFlow(client, id, { world, limit, follow }));
}

/** Prints each step's outcome to standard error as it finishes. Null if the time limit passes. */
export async function finishedFlow(
  client: Client,
  idOrName: string,
  waiting: Waiting,
): Promise<FlowInfo | null> {
  const { world, limit } = waiting;
  const flow = await limit.within(followSteps(client, idOrName, waiting));
  if (world.interrupted.aborted) {
    throw new Interrupted(`flow ${idOrName} continues: nl flow show ${idOrName}`);
  }
  if (flow === null) return null;
  world.err(`${flowLine(flow)}\n`);
  printRemarks(flow, world);
  if (flow.state === "failed") {
    const { steps } = orFail(await client.getFlow(flow.id));
    await printFailures(client, { flow, steps }, world);
    printRepairNotes([outOfDateFlowNote(flow)], world);
  }
  return flow;
}

async function followSteps(
  client: Client,
  idOrName: string,
  { world, limit, follow }: Waiting,
): Promise<FlowInfo | null> {
  let { flow, steps } = orFail(await client.getFlow(idOrName));
  // The name may select a newer flow by the time this one finishes.
  const id = flow?.id ?? idOrName;
  const reported = new Set<string>();
  using notes = new NotePrinter(world);
  const ended = new AbortController();
  const signal = AbortSignal.any([ended.signal, limit.signal]);
  void reportStalledSteps(client, { flowId: id, world, signal });
  const report = async (step: FlowStep): Promise<void> => {
    const { job } = step;
    // A partial rerun keeps jobs of an earlier flow, and an expired job has no flow.
    if (job === undefined || (job.flow !== id && !isLive(step)) || reported.has(job.id)) return;
    reported.add(job.id);
    const answer = isLive(step) ? await client.waitJob(job.id, limit.signal) : null;
    if (limit.signal.aborted) return;
    const finished = answer ? orFail(answer) : job;
    world.err(`${displayLine(stepLine(step, finished), world.errIsTerminal)}\n`);
    notes.add(finished, { label: step.name, except: "outcome" });
    if (!follow) await printEmptyStepErrors(client, { ...step, job: finished }, { world, limit });
    await notes.addElements(client, finished);
  };
  try {
    // A step can be rerun meanwhile, and the flow then continues until that rerun has finished.
    do {
      await Promise.all(steps.map(report));
      if (limit.signal.aborted) return null;
      ({ flow, steps } = orFail(await client.getFlow(id)));
    } while (steps.some((step) => isLive(step) && !reported.has(step.job?.id ?? "")));
    return flow ?? null;
  } finally {
    ended.abort();
  }
}

async function printEmptyStepErrors(
  client: Client,
  { name, job }: FlowStep & { readonly job: Job },
  { world, limit }: Waiting,
): Promise<void> {
  for (const line of await emptyStepErrors(client, job, limit.signal))
    world.err(`${cleanLine(`stderr of ${name}: ${line}`)}\n`);
}

const isLive = ({ job }: FlowStep): boolean => LIVE_STATES.includes(job?.state ?? "");

function stepLine({ name, allowFailure }: FlowStep, job: Job): string {
  if (job.reason === "skipped") return `${name} skipped: ${job.detail}`;
  const allowed = allowFailure && job.state === "failed" ? " (allowed)" : "";
  const why = endSentence(job) || (job.reason === "exit-code" ? exitText(job.exitCode) : "");
  return `${name} ${job.state}${allowed}${why === "" ? "" : `: ${why}`}`;
}
