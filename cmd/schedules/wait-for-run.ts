import type { Client, FlowInfo } from "../../engine/client/client.ts";
import { pause } from "../../engine/client/pause.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { flowRecord } from "../../engine/records/flow-record.ts";
import { versioned } from "../../engine/records/versioned.ts";
import type { Args } from "../cli/args.ts";
import { createWaitLimit, type TIMEOUT_ARG, type WaitLimit } from "../cli/input/wait-timeout.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET } from "../cli/report-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { flowLine } from "../flows/flow-lines.ts";
import { followFlow } from "../flows/follow-flow.ts";
import type { START_ARGS } from "../flows/started-flow.ts";
import { finishedFlow, flowExitCode } from "../flows/wait-for-flow.ts";
import { LIVE_STATES } from "../jobs/select/job-states.ts";
import { reportWaiting } from "../jobs/submit/report-waiting.ts";
import { followArray } from "../map/follow-array.ts";
import { readLogs, WHOLE_LOG } from "../output/read-logs.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { printData } from "../print/print-data.ts";
import { fetchRun, type NamedRun, onlyJob, runName } from "./named-run.ts";
import { printRemarks } from "./print-remarks.ts";
import { printFailures } from "./run-failures.ts";

type WaitForRunArgs = Args<
  Pick<typeof START_ARGS, "wait" | "follow"> & { timeout: typeof TIMEOUT_ARG }
>;

type Waiting = { readonly world: World; readonly limit: WaitLimit; readonly follow?: boolean };

const POLL_MILLIS = 500;

/** Obeys `--wait` and `--follow` for the run of a schedule at this time. */
export async function awaitRun(
  client: Client,
  { name, at }: { readonly name: string; readonly at: number },
  { args, world }: CommandContext<WaitForRunArgs>,
): Promise<number> {
  const follow = args.follow === true;
  if (!follow && !args.wait) return 0;
  const run = await fetchRun(client, name, new Date(at).toISOString());
  const limit = createWaitLimit(world.interrupted);
  return flowExitCode(await finishedRun(client, run, { world, limit, follow }));
}

/** `nl wait` and `nl flow wait` for a run. It is null if the time limit has already passed. */
export async function waitForRun(
  client: Client,
  run: NamedRun | null,
  { args, world, limit }: CommandContext<WaitForRunArgs> & { readonly limit: WaitLimit },
): Promise<number> {
  let flow = run && (await finishedRun(client, run, { world, limit }));
  // A partial rerun belongs to the run, and may fail where this flow has succeeded.
  while (flow?.state === "completed" && flow.newerRun)
    flow = await finishedFlow(client, flow.newerRun, { world, limit });
  if (flow === null) {
    if (world.interrupted.aborted) return EXIT_INTERRUPTED;
    world.err(`nl: not finished after ${args.timeout}\n`);
    return EXIT_NOT_MET;
  }
  if (!isForPeople(outputFormat(args)))
    printData(versioned(flowRecord(flow)), [flow.id], { args, world });
  return flowExitCode(flow);
}

/** Like `finishedFlow`, also for a run that has not started or has one job. */
async function finishedRun(
  client: Client,
  first: NamedRun,
  waiting: Waiting,
): Promise<FlowInfo | null> {
  const { world, limit, follow } = waiting;
  const started = await limit.within(whenStarted(client, first, waiting));
  if (started?.hasFlow) {
    if (follow) await followFlow(client, started.flow.id, world);
    return finishedFlow(client, started.flow.id, waiting);
  }
  const ended = started && (await limit.within(whenJobFinished(client, started, waiting)));
  if (world.interrupted.aborted) throw new Interrupted(`${runName(first.flow)} continues`);
  if (ended === null) return null;
  world.err(`${flowLine(ended.flow)}\n`);
  printRemarks(ended.flow, world);
  await printFailures(client, ended, world);
  return ended.flow;
}

const sameRun = (client: Client, { flow }: NamedRun): Promise<NamedRun> =>
  fetchRun(client, flow.schedule, new Date(flow.scheduledAt ?? 0).toISOString());

export async function whenStarted(
  client: Client,
  first: NamedRun,
  waiting: Waiting,
): Promise<NamedRun> {
  const { world, limit } = waiting;
  let run = first;
  for (let printed = ""; !run.hasFlow && run.steps.length === 0 && !limit.signal.aborted;) {
    const { detail = "", remedy = "" } = run.waiting ?? {};
    const line = cleanLine(`${runName(run.flow)} is waiting for ${detail}; ${remedy}`);
    if (line !== printed) world.err(`nl: ${line}\n`);
    printed = line;
    await pause(POLL_MILLIS, limit.signal);
    if (!limit.signal.aborted) run = await sameRun(client, run);
  }
  return run;
}

async function whenJobFinished(
  client: Client,
  first: NamedRun,
  waiting: Waiting,
): Promise<NamedRun> {
  const { world, limit, follow } = waiting;
  const { id: jobId, spec, state } = onlyJob(first);
  if (follow && spec?.array !== undefined) {
    const options = { inOrder: false, isTagged: false, cancels: false };
    await followArray({ client, world, jobId, array: spec.array, ...options });
  } else if (follow) {
    const options = { ...WHOLE_LOG, follow };
    await readLogs(client, [{ id: jobId, label: "" }], { options, format: "table", world });
  } else if (LIVE_STATES.includes(state)) {
    const stopReporting = reportWaiting(client, { jobId, world });
    const ended = await client.waitJob(jobId, limit.signal).finally(stopReporting);
    if (!limit.signal.aborted) orFail(ended);
  }
  // A rerun may have replaced the job meanwhile.
  let run = first;
  while (!limit.signal.aborted) {
    run = await sameRun(client, run);
    if (run.flow.state !== "running") break;
    await pause(POLL_MILLIS, limit.signal);
  }
  return run;
}
